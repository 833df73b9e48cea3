"""Tells a full or failing EchoMQ server from a failure of the job.

A handler's own `valkey` client raises the same classes, so a connection marks the errors that it raises.
"""

import ssl
from collections.abc import Callable

from valkey import exceptions

from .errors import DEPTH_MAX, UnrecoverableError

MARK = "_is_from_echomq"
UNSENT = "_is_unsent"
REFUSALS = ("BUSY", "NOREPLICAS", "MISCONF", "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "UNBLOCKED")


class OtherSlotError(exceptions.ConnectionError):
    """A cluster cannot serve a key outside the queue's own hash slot now. The queue itself may still work."""


def mark(error: exceptions.ValkeyError) -> None:
    setattr(error, MARK, True)


def mark_unsent(error: BaseException) -> None:
    setattr(error, UNSENT, True)


def unsent(message: str) -> exceptions.ConnectionError:
    mark_unsent(error := exceptions.ConnectionError(message))
    return error


def is_unsent(error: BaseException) -> bool:
    return UNSENT in vars(error)


def is_refused(reply: object) -> bool:
    """Whether the server says that it did not run the call, but may later (docs/protocol/calls.md)."""
    return isinstance(reply, exceptions.ResponseError) and (is_demoted(reply) or _has_word(reply, *REFUSALS))


def can_resend(error: BaseException) -> bool:
    """A call whose reply was lost may have run, so it is never sent again."""
    return is_refused(error) or (is_unsent(error) and is_outage(error))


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
    return isinstance(error, exceptions.ConnectionError | exceptions.TimeoutError) or is_refused(error)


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
