"""Runs the jobs that are one crash short of the limit one at a time, so that only the one that crashes dies.

The server reserves the claim of such a job, so a crash does not count against it while it waits here
(docs/protocol/prefetch.md#crash-suspects).
"""

import os
import threading
import time
from collections.abc import Iterable
from dataclasses import dataclass, field

from .attempt import Attempt
from .lease import Lease

ISOLATION_SECONDS = 30
"""How long a handler keeps others from starting. Without a limit, one endless job would idle the whole worker."""


@dataclass
class Turn:
    """A crash ends every worker of a process, so they take turns to start a suspect."""

    lock: threading.Lock = field(default_factory=threading.Lock)
    holder: Lease | None = None
    ends_at: float = 0

    def take(self, lease: Lease) -> bool:
        with self.lock:
            if self.holder not in (None, lease) and not self.holder.has_ended and time.monotonic() < self.ends_at:
                return False
            self.holder, self.ends_at = lease, time.monotonic() + ISOLATION_SECONDS
            return True


_turns: dict[int, Turn] = {}


class Suspects:
    """The suspects of one worker. Only its loop uses this class."""

    def __init__(self) -> None:
        self.waiting: list[Attempt] = []
        self._current: Attempt | None = None

    @property
    def blocks_claims(self) -> bool:
        if self._current is not None and not self._current.lease.has_ended:
            return self._current.run_seconds < ISOLATION_SECONDS
        self._current = None
        return bool(self.waiting)

    def next(self, attempts: Iterable[Attempt]) -> Attempt | None:
        """Returns the suspect that may start now, if any. Two suspects of one worker never overlap."""
        if not self.waiting or (self._current is not None and not self._current.lease.has_ended):
            return None
        others = set(attempts).difference(self.waiting)
        if any(not other.lease.has_ended and other.run_seconds < ISOLATION_SECONDS for other in others):
            return None
        return self.waiting[0] if _turns.setdefault(os.getpid(), Turn()).take(self.waiting[0].lease) else None

    def note_start(self, attempt: Attempt) -> None:
        self.waiting.remove(attempt)
        self._current = attempt
