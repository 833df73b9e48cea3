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
class Turns:
    """A crash ends every worker of a process, so they take turns to start a suspect. The first in line has the turn."""

    lock: threading.Lock = field(default_factory=threading.Lock)
    line: list[Lease] = field(default_factory=list)
    ends_at: float = 0

    def take(self, lease: Lease) -> bool:
        """Joins the line if necessary, and returns whether the turn has come."""
        with self.lock:
            now = time.monotonic()
            while self.line and (self.line[0].has_ended or now >= self.ends_at):
                del self.line[0]
                self.ends_at = now + ISOLATION_SECONDS
            if lease not in self.line:
                self.line.append(lease)
            if self.line[0] is lease:
                self.ends_at = now + ISOLATION_SECONDS
            return self.line[0] is lease


_turns: dict[int, Turns] = {}


class Suspects:
    """The suspects of one worker. Only its loop uses this class."""

    def __init__(self) -> None:
        self.waiting: list[Attempt] = []
        self._current: Attempt | None = None
        self._asked_at: float | None = None

    @property
    def blocks_claims(self) -> bool:
        if self._current is not None and not self._current.lease.has_ended:
            return self._current.run_seconds < ISOLATION_SECONDS
        self._current = None
        # Behind the suspects of many other queues, this one would stand still for minutes.
        is_overdue = self._asked_at is not None and time.monotonic() - self._asked_at >= ISOLATION_SECONDS
        return bool(self.waiting) and not is_overdue

    def next(self, attempts: Iterable[Attempt]) -> Attempt | None:
        """Returns the suspect that may start now, if any. Two suspects of one worker never overlap."""
        if not self.waiting or (self._current is not None and not self._current.lease.has_ended):
            self._asked_at = None
            return None
        # Jobs that were claimed during a long wait for a turn must not use it up. They have crashes to spare.
        if self._asked_at is None:
            others = set(attempts).difference(self.waiting)
            if any(not other.lease.has_ended and other.run_seconds < ISOLATION_SECONDS for other in others):
                return None
            self._asked_at = time.monotonic()
        return self.waiting[0] if _turns.setdefault(os.getpid(), Turns()).take(self.waiting[0].lease) else None

    def note_start(self, attempt: Attempt) -> None:
        self.waiting.remove(attempt)
        self._current, self._asked_at = attempt, None
