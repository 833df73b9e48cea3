"""Recognises the error of a spawned program that was ended by the signal that stops its worker.

Ctrl-C and service managers signal every process. Misreading an error costs a single extra run, because a worker that is
shutting down claims no job again.
"""

import asyncio
import re
import signal
import time
from collections.abc import Callable
from concurrent.futures import BrokenExecutor
from contextlib import suppress
from subprocess import CalledProcessError, TimeoutExpired

from .errors import DEPTH_MAX, MEMBERS_MAX, is_unrecoverable

SIGNAL_LAG_SECONDS = 0.5
"""How much later than a program's end its worker may learn of the same signal."""
EXIT_CODES = {-signal.SIGINT, -signal.SIGTERM, 130, 143, 0xC000013A}
"""The last is that of Ctrl-C on Windows."""
SIGNAL_NAMES = re.compile(r"\bSIG(?:INT|TERM)\b|\breceived signal (?:2|15)\b")


def is_interruption(error: BaseException, is_stopping: Callable[[], bool]) -> bool:
    if not _is_stopped_program(error):
        return False
    if not is_stopping():
        time.sleep(SIGNAL_LAG_SECONDS)
    return is_stopping()


async def is_interruption_on_loop(error: BaseException, is_stopping: Callable[[], bool]) -> bool:
    if not _is_stopped_program(error):
        return False
    if not is_stopping():
        await asyncio.sleep(SIGNAL_LAG_SECONDS)
    return is_stopping()


def _is_stopped_program(error: BaseException, depth: int = 0) -> bool:
    if isinstance(error, TimeoutExpired) or is_unrecoverable(error) or depth == DEPTH_MAX:
        return False
    # A process pool breaks at SIGTERM, and passes on the KeyboardInterrupt of its process.
    if isinstance(error, BrokenExecutor | KeyboardInterrupt):
        return True
    if isinstance(error, CalledProcessError) and error.returncode in EXIT_CODES:
        return True
    with suppress(BaseException):  # An exception's `__str__` may raise anything.
        if SIGNAL_NAMES.search(f"{error} {getattr(error, 'stderr', '')}"):
            return True
    members = error.exceptions[:MEMBERS_MAX] if isinstance(error, BaseExceptionGroup) else ()
    inner = (*members, error.__context__ if error.__cause__ is None else error.__cause__)
    return any(_is_stopped_program(each, depth + 1) for each in inner if each is not None)
