"""Keeps new jobs off a server that evicts keys (docs/operate/sizing.md#eviction)."""

import time
from collections.abc import Callable, Mapping

from valkey.exceptions import ResponseError

from . import trouble
from .errors import EchoMQError

READING_SECONDS = 60
"""A safe server's policy is read again with an add after this long. That bounds how late a change is noticed."""


class EvictionGuard:
    """`read_memory` returns the fields of `INFO memory`. Threads that race only repeat that read."""

    def __init__(self, read_memory: Callable[[], Mapping[str, object]]) -> None:
        self._read_memory = read_memory
        self._safe_at = 0.0
        """By the wall clock, because the monotonic one may stop while a serverless function is frozen."""

    def check(self) -> None:
        """Raises `evicting_server`. After that, each call asks again, because an operator may correct the policy."""
        now = time.time()
        if abs(now - self._safe_at) < READING_SECONDS:
            return
        if (policy := self._read_policy()) is not None:
            raise _error(policy)
        self._safe_at = now

    def _read_policy(self) -> str | None:
        """A server that forbids `INFO` is trusted, because no setting of its policy could satisfy this check."""
        try:
            memory = self._read_memory()
        except ResponseError as refusal:
            if trouble.is_outage(refusal):
                raise
            return None
        policy = str(memory.get("maxmemory_policy", "noeviction"))
        # A `maxmemory` of 0 is no limit. A service that leaves the field out has a limit all the same.
        return None if policy == "noeviction" or memory.get("maxmemory") == 0 else policy


def _error(policy: str) -> EchoMQError:
    lost = "results, rate limits and the keys that prevent duplicates" if policy.startswith("volatile-") else "jobs"
    return EchoMQError(
        "evicting_server",
        f"The server has the policy {policy}, so it deletes {lost} when it is full, and gets no new jobs. "
        "Set maxmemory-policy to noeviction, which needs no restart. "
        "To accept that risk instead, add allowEviction=true to the URL",
    )
