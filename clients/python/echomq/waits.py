"""The exceptions by which a handler asks to run again later, without using an attempt."""

import math
import re
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from typing import Any, Literal, Protocol

from .errors import EchoMQError

SECONDS_MIN = 1
"""For a rate limit, a time or a header, which would otherwise flood the provider."""
SECONDS_MAX = 10**9 - 1
"""A larger number is a Unix time."""
LIMIT_NUMBER_MAX = 14 * 86_400
"""For a rate limit, a larger number is taken for a provider's reset time."""
HEADER_SECONDS_MAX = 86_400
HEADER_SECONDS_DEFAULT = 30
COMMON_HEADERS = {"retry-after", "date", "content-type", "content-length"}
BARE_NUMBERS = re.compile(r"(?:-?\d+(?:\.\d+)?(?:, \d+)*)?")
"""Such text comes from the header, also if that is empty, negative or repeated."""


class HasHeaders(Protocol):
    @property
    def headers(self) -> Any: ...


class Headers(Protocol):
    def items(self) -> Any: ...


type Wait = float | timedelta | datetime | str | HasHeaders | Headers | Exception | None


class Snooze(Exception):
    """Raise this in a handler to run the job again later. It uses no attempt, and other jobs continue.

    `wait` is seconds, a `timedelta` or a `datetime` with a time zone. It can also be a provider's `Retry-After`: the
    response, its headers, the header's value, or an exception that holds the response.
    """

    def __init__(self, wait: Wait) -> None:
        self.seconds: float = _seconds_of(wait)
        self.is_asked: bool = _headers_of(wait) is not None
        """Whether the wait is a provider's."""
        super().__init__(self.seconds)


class RateLimitError(Exception):
    """Like `Snooze`, but no worker starts another job of the queue, or of the job's lane, until the wait is over.

    It waits at least a second. A number above 14 days is taken for a provider's reset time, and waits 30 seconds.
    """

    def __init__(self, wait: Wait, *, scope: Literal["queue", "lane"] = "queue") -> None:
        if scope not in ("queue", "lane"):
            raise EchoMQError("invalid_option", f"scope must be 'queue' or 'lane', not {scope!r}")
        self.seconds: float = _limit_seconds(wait)
        self.scope = scope
        super().__init__(self.seconds)


def wait_in(error: BaseException) -> Snooze | RateLimitError | None:
    """A `TaskGroup` wraps what its tasks raise, so a group counts if all of its members do. The widest wait wins."""
    if not isinstance(error, BaseExceptionGroup):
        return error if isinstance(error, Snooze | RateLimitError) else None
    waits = [wait for wait in map(wait_in, error.exceptions) if wait is not None]
    return max(waits, key=_extent) if len(waits) == len(error.exceptions) else None


def _extent(wait: Snooze | RateLimitError) -> tuple[int, float]:
    return 0 if isinstance(wait, Snooze) else 1 if wait.scope == "lane" else 2, wait.seconds


def _limit_seconds(wait: Wait) -> float:
    if isinstance(wait, int | float) and not isinstance(wait, bool) and math.isfinite(wait):
        return HEADER_SECONDS_DEFAULT if wait > LIMIT_NUMBER_MAX else max(wait, SECONDS_MIN)
    if isinstance(wait, timedelta):
        wait = max(wait, timedelta(seconds=SECONDS_MIN))
    return _seconds_of(wait)


def _seconds_of(wait: Wait) -> float:
    seconds = _read(wait)
    if seconds is None or not 0 <= seconds <= SECONDS_MAX:
        # A response or its headers may hold secrets.
        given = repr(wait) if isinstance(wait, int | float | timedelta | datetime | str) else type(wait).__name__
        forms = "seconds from now, a timedelta, a datetime with a time zone, or a response with Retry-After"
        raise EchoMQError("invalid_option", f"The wait must be {forms}, not {given}")
    return seconds


def _read(wait: Wait) -> float | None:
    if isinstance(wait, int | float):
        return None if isinstance(wait, bool) else wait
    if isinstance(wait, timedelta):
        return wait.total_seconds()
    if isinstance(wait, datetime):
        return None if wait.utcoffset() is None else max((wait - datetime.now(UTC)).total_seconds(), SECONDS_MIN)
    if (headers := _headers_of(wait)) is None:
        time = _iso_time_in(wait) if isinstance(wait, str) else None
        return _read(time) if time else None
    return _header_seconds(headers.get("retry-after", ""), headers.get("date", "")) or HEADER_SECONDS_DEFAULT


def _headers_of(source: Any) -> dict[str, str] | None:
    """Returns them by lowercase name, or None if `source` does not come from a provider."""
    if isinstance(source, str):
        return {"retry-after": source} if BARE_NUMBERS.fullmatch(source.strip()) or _http_time_in(source) else None
    holders = (getattr(source, "response", None), source)
    held = [getattr(holder, "headers", None) for holder in holders]
    headers: Any = next((each for each in (*held, source) if hasattr(each, "items")), {})
    lowered = {str(name).lower(): str(value) for name, value in headers.items()}
    is_holder = source is None or isinstance(source, Exception) or hasattr(source, "headers")
    return lowered if is_holder or COMMON_HEADERS & lowered.keys() else None


def _header_seconds(text: str, sent_at: str = "") -> float | None:
    """The provider's clock may differ from the worker's, so a date counts from the response's own."""
    if number := re.match(r"\s*(\d{1,9}(?:\.\d+)?)\s*(?:,|\Z)", text):
        seconds = float(number[1])
    elif ends_at := _time_in(text):
        seconds = (ends_at - (_time_in(sent_at) or datetime.now(UTC))).total_seconds()
    else:
        return None
    return min(max(seconds, SECONDS_MIN), HEADER_SECONDS_MAX)


def _time_in(text: str) -> datetime | None:
    return _http_time_in(text) or _iso_time_in(text)


def _http_time_in(text: str) -> datetime | None:
    with suppress(ValueError, OverflowError):
        time = parsedate_to_datetime(text)
        return time.replace(tzinfo=time.tzinfo or UTC)  # The oldest form of an HTTP date names no zone.
    return None


def _iso_time_in(text: str) -> datetime | None:
    with suppress(ValueError):
        time = datetime.fromisoformat(text)
        return time if time.tzinfo else None
    return None
