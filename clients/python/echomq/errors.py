"""Exceptions, and the stored form of a handler's error (spec/job-errors.json)."""

import json
import re
import traceback

ERROR_BYTES_MAX = 4096


class EchoMQError(Exception):
    """A failed operation. `code` is one of the codes in spec/errors.json."""

    def __init__(self, code: str, message: str) -> None:
        super().__init__(message)
        self.code = code

    def __reduce__(self) -> tuple[object, ...]:
        """A `multiprocessing.Pool` hangs on an exception that it cannot unpickle."""
        return type(self), (self.code, str(self))


class UnrecoverableError(Exception):
    """Raise this in a handler to fail the job without further attempts."""


def error_text(error: BaseException, depth: int = 0) -> str:
    """Formats an exception so that other clients can read its name, stack and cause."""
    text = f"{type(error).__name__}: {str(error)[:3000]}"
    if re.search(r"\n[^\S\n]+at .*\Z", text):
        # An empty line keeps readers from taking the end of the message for stack frames.
        text += "\n"
    for frame in reversed(traceback.extract_tb(error.__traceback__, limit=-10)):
        text += f"\n    at {frame.name} ({frame.filename}:{frame.lineno})"
    if isinstance(error, EchoMQError):
        text += f"\n    code: {json.dumps(error.code)}"
    if isinstance(error, UnrecoverableError) and type(error).__name__ != "UnrecoverableError":
        text += "\n    includes base class UnrecoverableError"
    if error.__cause__ is not None and depth < 5:
        text += f"\ncaused by {error_text(error.__cause__, depth + 1)}"
    return text.encode(errors="replace")[:ERROR_BYTES_MAX].decode(errors="ignore")
