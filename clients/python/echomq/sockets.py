"""Bounds the sockets of a connection pool, which would otherwise open and keep one for each thread in a call."""

import os
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

from valkey import exceptions

SOCKETS_DEFAULT = 10
RESERVED_SOCKETS = 2
"""For a worker's loop and its renewal of leases."""


class SocketLimit:
    def __init__(self, sockets_max: int | None) -> None:
        self._sockets_max = sockets_max or SOCKETS_DEFAULT
        self._reserving: set[threading.Thread] = set()
        self._free: dict[int, threading.Semaphore] = {}
        """By process, because a forked child has none of the threads that held sockets."""
        self._timed_out_at = 0.0

    def reserve(self) -> None:
        self._reserving.add(threading.current_thread())

    @contextmanager
    def taken(self) -> Iterator[None]:
        """Waits for a socket. A timeout also fails the calls that wait, or each would sit out one of its own."""
        if threading.current_thread() in self._reserving:
            yield
            return
        asked_at = time.monotonic()
        with self._semaphore():
            if self._timed_out_at > asked_at:
                raise exceptions.TimeoutError("The call was not sent, because the server did not answer an earlier one")
            try:
                yield
            except exceptions.TimeoutError:
                self._timed_out_at = time.monotonic()
                raise

    def _semaphore(self) -> threading.Semaphore:
        if (pid := os.getpid()) not in self._free:
            shared = self._sockets_max - (RESERVED_SOCKETS if self._reserving else 0)
            self._free.setdefault(pid, threading.Semaphore(max(shared, 1)))
        return self._free[pid]
