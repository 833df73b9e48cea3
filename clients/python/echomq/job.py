"""The job that a handler receives."""

import os
import threading
from typing import Any

from valkey.exceptions import ValkeyError

from . import event_loop, flows, trouble
from .claim import Claim
from .connection import Connection, is_stale
from .errors import EchoMQError
from .job_logs import JobLog
from .lease import Lease
from .output import Output
from .payload import encode
from .topology import waiting_at_most


class Job:
    """One attempt at a job."""

    def __init__(self, connection: Connection, claim: Claim, lease: Lease, output: Output, logs: JobLog) -> None:
        self._connection = connection
        self._lease = lease
        self._output = output
        self._logs = logs
        self._pid = os.getpid()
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
            with waiting_at_most(0):
                is_held = self._connection.call("job/progress", encode(value), self.id, self.token, job=self.id) != -1
        except ValkeyError as error:
            self._lease.has_met_outage |= trouble.is_outage(error)
            is_held = not is_stale(error)
        if not is_held:
            raise self._lease.lose()

    def output(self, chunk: object) -> None:
        """Writes a JSON value as live output, without waiting. `None`, as in a model's empty delta, is skipped.

        Raises `invalid_payload`, `payload_too_large` above 256 KiB, or `lease_lost` once the attempt has ended.
        """
        self._refuse_child_process()
        if self._lease.is_over:
            self._lease.block_if_returned()
            raise EchoMQError("lease_lost", f"This attempt of job {self.id} has ended, so no output was written")
        if chunk is not None:
            self._output.write(chunk)

    def log(self, line: object) -> None:
        """Adds a line to the job's log. It is skipped if the server fails.

        A thread waits up to a second for the line to be stored, so that it survives a crash. A coroutine does not wait.
        """
        self._refuse_child_process()
        self._logs.write(str(line).encode(errors="replace"), may_wait=not event_loop.is_running_here())

    def child_results(self) -> dict[str, Any]:
        """Returns the results of the completed flow children, by key if they have one and otherwise by ID.

        Waits during an outage. Raises `lease_lost` if this attempt no longer holds the job.
        """
        return flows.results_of(self._lease.read(lambda: flows.read_children(self._connection, self.id, self.token)))

    def _refuse_child_process(self) -> None:
        if os.getpid() != self._pid:
            raise EchoMQError("unsupported", "A child process cannot write a job's output or log: use the handler's")
