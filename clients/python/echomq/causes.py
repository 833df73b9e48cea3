"""Why a job was told to stop, and when its retries stop (docs/protocol/history.md).

Releases up to 0.12.0 record only a text, and neither write nor clear `cancel_cause` and `tries_until`. Each field
therefore has a stamp that ties it to what it describes.
"""

from contextlib import suppress
from datetime import datetime

STOP_FIELDS = ("cancel", "cancel_cause", "withdrawn")
TRIES_FIELDS = ("tries_until", "last_error")
TRIES_LINE = b"\n    at called job (tries stop "
"""Releases up to 0.12.0 end a called job's error with this, a time in ISO form, and a parenthesis."""
TRIES_LINE_BYTES = 56
CAUSE_MARK = b"\0cause:"
"""Starts an outcome's error that states its cause. Three letters of the cause follow."""


def cause_in_text(text: bytes) -> str | None:
    """The only reader of a stored text: returns the cause for which EchoMQ writes it."""
    if len(text) >= TRIES_LINE_BYTES and text[-TRIES_LINE_BYTES:].startswith(TRIES_LINE):
        return "tries"
    return {
        b"deadline exceeded": "deadline",
        b"its deadline has passed": "call_deadline",
        b"no reason was given": "requested",
    }.get(text)


def read_report(report: bytes) -> tuple[bytes, bool]:
    """Returns the error of a dead job's outcome, and whether its cause is `requested`."""
    if not report.startswith(CAUSE_MARK):
        return report, cause_in_text(report) == "requested"
    stated = report.removeprefix(CAUSE_MARK)
    return stated[3:], stated[:3] == b"req"


def stop_cause(reason: bytes | None, record: bytes | None, withdrawn: bytes | None) -> str | None:
    """Decodes `STOP_FIELDS` to `requested`, `deadline` or `call_deadline`, or `None` if the job was not cancelled."""
    if reason is None:
        return None
    cause, _, stamp = (record or b"").partition(b" ")
    if cause and stamp == reason:
        return cause.decode()
    in_text = cause_in_text(reason)
    return in_text if in_text in ("deadline", "call_deadline") and withdrawn != reason else "requested"


def tries_of(record: bytes | None, error: bytes | None, failures: int) -> tuple[bytes, int | None]:
    """Decodes `TRIES_FIELDS` to the last error, and the Unix time in milliseconds at which the retries stop.

    If 0.12.0 has stored that error, it has the time, and the field may be stale.
    """
    error = error or b""
    if cause_in_text(error) == "tries":
        with suppress(ValueError, OverflowError):
            until = datetime.fromisoformat(error.rpartition(b" ")[2][:-1].decode())
            return error[:-TRIES_LINE_BYTES], round(until.timestamp() * 1000)
    stamp, _, until_ms = (record or b"").partition(b" ")
    return error, int(until_ms) if stamp == b"%d" % failures and until_ms.isdigit() else None
