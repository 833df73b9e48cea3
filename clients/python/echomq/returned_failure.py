"""Treats a failure that a handler has returned as one that it has raised."""

import io
from contextlib import suppress
from typing import Any

from .errors import EchoMQError, is_unrecoverable, message_of
from .waits import wait_in

FAILING_STATUS_MIN = 400


def raise_if_failure(result: object) -> None:
    """An ordinary failure gets the code `returned_failure`, so that a workflow that called the job is not undone."""
    if isinstance(result, BaseException):
        if is_unrecoverable(result) or wait_in(result) is not None:
            raise result
        raise EchoMQError("returned_failure", f"An error was returned: {message_of(result)}") from result
    if (status := _status_of(result)) is not None and status >= FAILING_STATUS_MIN:
        _close(result)
        # The error of `raise_for_status` would include the URL, which can hold a key.
        raise EchoMQError("returned_failure", f"A response with HTTP status {status} was returned")


def _status_of(result: object) -> int | None:
    """The responses of requests, httpx and aiohttp have `raise_for_status`. Those of urllib and urllib3 are streams."""
    if not hasattr(type(result), "raise_for_status") and not isinstance(result, io.IOBase):
        return None
    status = getattr(result, "status_code", None) or getattr(result, "status", None)
    return status if isinstance(status, int) else None


def _close(response: Any) -> None:
    """An aiohttp response may be closed only on its own event loop, and releases its connection once it is freed."""
    if not hasattr(response, "__aenter__"):
        with suppress(Exception):
            response.close()
