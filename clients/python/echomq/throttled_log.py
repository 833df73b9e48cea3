"""Logs the warnings that a busy worker could repeat for every job."""

import logging
import time

REPEAT_SECONDS = 60
_next_times: dict[str, float] = {}
log = logging.getLogger("echomq")


def warn(template: str, *values: object) -> None:
    """Logs each template once a minute at most."""
    if time.monotonic() >= _next_times.get(template, 0):
        _next_times[template] = time.monotonic() + REPEAT_SECONDS
        log.warning(template, *values)
