"""Aggregates a worker's statistics and sends them with MEASURE (docs/protocol/history.md)."""

import logging
import math
import threading
import time
from collections import defaultdict

from valkey.exceptions import ValkeyError

from .connection import Argument, Connection

NAMES_MAX = 50
OTHER_NAME = "{other}"
ARGUMENTS_MAX = 500
BUCKET_MAX = 99
# One try each for the estimated time, the corrected time, and a minute that ended meanwhile.
TRIES_MAX = 3
log = logging.getLogger("echomq")


class Stats:
    """The statistics that have not been sent yet. Handler threads record, and the worker's thread flushes."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._lock = threading.Lock()
        self._by_name: defaultdict[str, defaultdict[str, int]] = defaultdict(lambda: defaultdict(int))

    def record(self, name: str, outcome: str, *, run_ms: float, wait_ms: float | None) -> None:
        """Counts an acknowledged attempt that left its job `completed`, `scheduled` or `dead`."""
        with self._lock:
            has_room = name in self._by_name or len(self._by_name) < NAMES_MAX
            counters = self._by_name[name if has_room else OTHER_NAME]
            counters["com" if outcome == "completed" else "fai"] += 1
            counters["dea"] += outcome == "dead"
            for kind, ms in (("r", run_ms), ("w", wait_ms)):
                if ms is not None:
                    bucket = 0 if ms < 1 else min(1 + math.floor(3 * math.log2(ms)), BUCKET_MAX)
                    counters[f"{kind}{bucket:02}"] += 1
                    counters[f"{kind}ms"] += round(max(ms, 0))

    def flush(self) -> None:
        """A failed call is not repeated, because it may have been counted."""
        with self._lock:
            by_name = self._by_name.copy()
            self._by_name.clear()
        pairs: list[Argument] = []
        for name, counters in by_name.items():
            for code, amount in counters.items():
                if amount:
                    pairs += [f"{code}:{name}", amount]
        try:
            for start in range(0, len(pairs), ARGUMENTS_MAX):
                self._send(pairs[start : start + ARGUMENTS_MAX])
        except ValkeyError as error:
            log.debug("Could not store job statistics: %s", error)

    def _send(self, pairs: list[Argument]) -> None:
        now_ms = int(time.time() * 1000 + self._connection.clock_offset_ms)
        for _ in range(TRIES_MAX):
            minute = now_ms // 60_000
            now_ms = self._connection.call("job/measure", f"m{minute}", f"h{minute // 60}", *pairs)
            if now_ms // 60_000 == minute:
                return
