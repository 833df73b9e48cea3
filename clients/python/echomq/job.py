"""The job that a handler receives."""

import threading
from typing import Any

from valkey.exceptions import ValkeyError

from . import flows, trouble
from .claim import Claim
from .connection import Connection, is_stale
from .lease import Lease
from .payload import encode


class Job:
    """One attempt at a job."""

    def __init__(self, connection: Connection, claim: Claim, lease: Lease) -> None:
        self._connection = connection
        self._lease = lease
        self.id: str = claim.id
        self.name: str = claim.name
        self.lane: str | None = claim.lane
        self.data: Any = None
        self.token: int = claim.token
        """The fencing token. It increases with every claim."""
        self.attempt: int = claim.attempt
        """1 plus the number of earlier failures."""
        self.stopped: threading.Event = lease.stopped
        """Set after a cancellation, a timeout, a deadline, a lost lease or a shutdown. The handler should return."""

    def progress(self, value: object) -> None:
        """Stores and publishes any JSON value as the job's progress. It is skipped if the server fails.

        Raises `lease_lost` if this attempt no longer holds the job.
        """
        if self._lease.is_lost:
            raise self._lease.lose()
        try:
            is_held = self._connection.call("job/progress", encode(value), self.id, self.token, job=self.id) != -1
        except ValkeyError as error:
            self._lease.has_met_outage |= trouble.is_outage(error)
            is_held = not is_stale(error)
        if not is_held:
            raise self._lease.lose()

    def child_results(self) -> dict[str, Any]:
        """Returns the results of the completed flow children, by key if they have one and otherwise by ID.

        Waits during an outage. Raises `lease_lost` if this attempt no longer holds the job.
        """
        return flows.results_of(self._lease.read(lambda: flows.read_children(self._connection, self.id, self.token)))
