"""Logs the warnings that a busy worker could repeat for every job."""

import logging
import time

REPEAT_SECONDS = 60
TOPICS_MAX = 5
"""For each template and minute, because topics such as job names can be unique."""
_logged_at: dict[str, dict[str, float]] = {}
log = logging.getLogger("echomq")


def warn(template: str, *values: object, topic: str = "") -> None:
    """Logs a template at most once a minute for each topic."""
    now = time.monotonic()
    recent = {each: at for each, at in _logged_at.get(template, {}).items() if now - at < REPEAT_SECONDS}
    if topic in recent or len(recent) >= TOPICS_MAX:
        return
    _logged_at[template] = recent | {topic: now}
    log.warning(template, *values)
