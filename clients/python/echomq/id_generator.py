"""Generates IDs from a block that is reserved on the server, so that an add takes one round trip.

The rules are in docs/protocol/ids.md.
"""

import itertools
import os
import secrets
import threading
import time

from . import ids
from .connection import Connection
from .topology import Topology
from .trouble import OtherSlotError

BLOCK_SIZE = 64
BLOCK_SECONDS = 60
CLOCK_STEP_SECONDS = 0.05
LEAD_MS_MAX = 600_000
"""How far IDs stay ahead of a clock that was set back, so that they keep increasing."""


class _Block:
    """Positions of the ring, which may be used again in every millisecond, and the server's clock."""

    def __init__(self, connection: Connection) -> None:
        self._sent_at, self._sent_monotonic = time.time(), time.monotonic()
        try:
            end, (seconds, microseconds) = connection.read_together(_advance(BLOCK_SIZE), ("TIME",))
            if end == BLOCK_SIZE:
                # A new counter jumps, because producers may still use the blocks of one that was lost.
                end = connection.send(*_advance(BLOCK_SIZE + secrets.randbelow(ids.NODES) * ids.POSITIONS_PER_NODE))
        except OtherSlotError:
            # The counter's cluster primary is down, but the queue's need not be.
            end, (seconds, microseconds) = secrets.randbelow(ids.POSITIONS), connection.send("TIME")
        self._reserved_at = time.monotonic()
        server_time = seconds + microseconds / 1e6
        # The smallest correction that fits, so that latency never shifts an accurate clock.
        self._offset: float = server_time - min(max(server_time, self._sent_at), time.time())
        self.positions = itertools.cycle(position % ids.POSITIONS for position in range(end - BLOCK_SIZE, end))

    def now_ms(self) -> int:
        return int((time.time() + self._offset) * 1000)

    def is_usable(self) -> bool:
        age = time.monotonic() - self._sent_monotonic
        # The clocks disagree after a step of the wall clock, and after a suspension, which stops the monotonic one.
        has_stepped = abs(time.time() - self._sent_at - age) > CLOCK_STEP_SECONDS
        # A new socket may lead to a restarted or promoted server, whose counter hands out this block again.
        return age < BLOCK_SECONDS and not has_stepped and Topology.connected_at <= self._reserved_at


def _advance(count: int) -> tuple[str, str, str, int]:
    return "HINCRBY", "{emq}:ids", "next", count


class IdGenerator:
    """Thread-safe. Each ID is above the one before, so that jobs run in the order of their adds."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._block: _Block | None = None
        self._last = (0, 0)

    def generate(self, connection: Connection, *, is_after_collision: bool) -> str:
        block = self._block
        if block is None or is_after_collision or not block.is_usable():
            # Without the lock, so that in an outage no thread waits for another's timeout.
            block = self._block = _Block(connection)
        with self._lock:
            unix_ms, position = block.now_ms(), next(block.positions)
            last_ms, last_position = self._last
            if last_ms <= unix_ms + LEAD_MS_MAX:
                unix_ms = max(unix_ms, last_ms + (position <= last_position))
            self._last = (unix_ms, position)
        return ids.job_id(unix_ms, position + 1)


_generators: dict[tuple[int, str], IdGenerator] = {}


def generator_for(url: str) -> IdGenerator:
    """A process's queues on one server share a generator, so that they keep their order. A fork gets its own."""
    key = (os.getpid(), url)
    return _generators.get(key) or _generators.setdefault(key, IdGenerator())
