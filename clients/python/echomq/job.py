"""The job that a handler receives."""

import threading
from contextlib import suppress
from typing import Any

from valkey.exceptions import ValkeyError

from . import flows
from .connection import Connection
from .payload import encode


class Job:
    """One attempt at a job."""

    def __init__(self, connection: Connection, claim: list[Any]) -> None:
        job_id, token, _, name, _, lane, stalled, deferred = claim
        self._connection = connection
        self.id: str = job_id.decode()
        self.name: str = name.decode(errors="replace") or "default"
        self.lane: str | None = lane.decode(errors="replace") or None
        self.data: Any = None
        self.token: int = token
        """The fencing token. It increases with every claim."""
        self.attempt: int = token - int(stalled or 0) - int(deferred or 0)
        """1 plus the number of earlier failures."""
        self.stopped = threading.Event()
        """Set after a cancellation, a timeout, a lost lease or the shutdown deadline. The handler should return."""

    def progress(self, value: object) -> None:
        """Stores and publishes any JSON value as the job's progress. It is skipped if the server fails."""
        with suppress(ValkeyError):
            self._connection.call("job/progress", encode(value), self.id, self.token, job=self.id)

    def child_results(self) -> dict[str, Any]:
        """Returns the results of the completed flow children, by key if they have one and otherwise by ID."""
        return flows.child_results(self._connection, self.id)
