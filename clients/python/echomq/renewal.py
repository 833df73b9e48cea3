"""Renews a worker's leases with one call.

Beside threads that compute, each call waits for the GIL several times, and one round of the worker's loop can outlast a
lease. So a thread that does nothing else renews the leases whenever the loop is late.
"""

import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress

from valkey.exceptions import ValkeyError

from .attempt import Attempt
from .connection import Connection
from .errors import EchoMQError


class Renewal:
    def __init__(self, connection: Connection, attempts: set[Attempt], lease_ms: int) -> None:
        self._connection = connection
        self._attempts = attempts
        self._lease_ms = lease_ms
        self._renewed_at = 0.0

    def renew(self) -> None:
        """Also stops the handlers whose jobs were cancelled or lost."""
        sent_at = time.monotonic()
        if held := [attempt for attempt in self._attempts.copy() if not attempt.lease.is_lost]:
            leases = (part for attempt in held for part in (attempt.claim.id, attempt.claim.token))
            lost, cancelled = map(set, self._connection.call("job/extendm", self._lease_ms, *leases))
            for attempt in held:
                if (job_id := attempt.claim.id.encode()) in lost:
                    attempt.lease.lose()
                elif job_id in cancelled:
                    attempt.cancel()
        self._renewed_at = sent_at

    @contextmanager
    def backed_up(self, heartbeat: float) -> Iterator[None]:
        ended = threading.Event()

        def back_up() -> None:
            self._connection.reserve_socket()
            while not ended.wait(heartbeat):
                if time.monotonic() - self._renewed_at > 2 * heartbeat:
                    with suppress(ValkeyError, EchoMQError):  # The loop meets the same error, and reports it.
                        self.renew()

        threading.Thread(target=back_up, daemon=True).start()
        try:
            yield
        finally:
            ended.set()
