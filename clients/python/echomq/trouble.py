"""Tells a full or failing EchoMQ server from a failure of the job.

A handler's own `valkey` client raises the same classes, so a connection marks the errors that it raises.
"""

import ssl
from collections.abc import Callable

from valkey import exceptions

from .errors import DEPTH_MAX, UnrecoverableError

MARK = "_is_from_echomq"


def mark(error: exceptions.ValkeyError) -> None:
    setattr(error, MARK, True)


def is_full(error: BaseException) -> bool:
    return isinstance(error, exceptions.OutOfMemoryError) or _has_word(error, "OOM")


def is_demoted(error: BaseException) -> bool:
    """Whether a replica rejected the call."""
    has_class = isinstance(error, exceptions.ReadOnlyError | exceptions.MasterDownError)
    return has_class or _has_word(error, "READONLY", "MASTERDOWN")


def is_outage(error: BaseException) -> bool:
    """The `valkey` package also raises `ConnectionError` for a wrong password or certificate, which do not pass."""
    if isinstance(error, exceptions.AuthenticationError | exceptions.AuthorizationError):
        return False
    if isinstance(error.__context__, ssl.SSLCertVerificationError):
        return False
    is_silent = isinstance(error, exceptions.ConnectionError | exceptions.TimeoutError)
    return is_silent or is_demoted(error) or _has_word(error, "BUSY", "NOREPLICAS", "MISCONF")


def is_caused_by(error: BaseException, matches: Callable[[BaseException], bool], depth: int = 0) -> bool:
    """Whether a matching error of EchoMQ's connection is this error, its cause, or behind every member of its group."""
    if isinstance(error, exceptions.ValkeyError) and vars(error).get(MARK):
        return matches(error)
    if isinstance(error, UnrecoverableError) or depth == DEPTH_MAX:
        return False
    if isinstance(error, BaseExceptionGroup):
        return all(is_caused_by(member, matches, depth + 1) for member in error.exceptions)
    return error.__cause__ is not None and is_caused_by(error.__cause__, matches, depth + 1)


def _has_word(error: BaseException, *words: str) -> bool:
    """Redis 6.2 wraps the errors of a script."""
    text = str(error)
    return any(text.startswith(f"{word} ") or f" -{word} " in text for word in words)
