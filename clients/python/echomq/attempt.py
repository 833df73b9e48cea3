"""Runs one claimed job, renews its lease and reports its outcome."""

import inspect
import logging
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from valkey.exceptions import ResponseError, ValkeyError

from . import event_loop, flows, ids
from .connection import Argument, Connection, is_stale
from .errors import EchoMQError, UnrecoverableError, error_text
from .job import Job
from .lease import RETRY_SECONDS, Lease
from .payload import decode, encode
from .stats import Stats

Handler = Callable[[Job], object]
DEADLINE_REASON = b"deadline exceeded"
REPORT_SECONDS = 60
log = logging.getLogger("echomq")


class Attempt:
    def __init__(self, connection: Connection, claim: list[Any], stats: Stats) -> None:
        job_id, _, payload, _, stored_options, *_ = claim
        self.lease = Lease(job_id.decode())
        self.job = Job(connection, claim, self.lease)
        self._connection = connection
        self._stats = stats
        self._payload: bytes = payload
        self._options: dict[str, Any] = {}
        with suppress(EchoMQError):
            if isinstance(options := decode(stored_options), dict):
                self._options = options
        self.is_cancelled = False
        self.has_deadline = "deadline" in self._options
        self._started_at = time.monotonic()
        self._wait_ms = self._time_waited()

    def run(self, handler: Handler) -> None:
        if self.is_cancelled:
            self._report("job/nack")
            return
        timer = self._start_timer()
        try:
            result = self._call(handler)
        except BaseException as error:  # Includes sys.exit(), which would silently end only this thread.
            if not self.job.stopped.is_set():
                log.warning("Job %s failed", self.job.id, exc_info=True)
            self._report("job/nack", error_text(error), "final" if isinstance(error, UnrecoverableError) else "retry")
        else:
            self._report("job/ack", *result)
        if timer:
            timer.cancel()
            timer.join()

    def renew(self, lease_ms: int) -> None:
        job = self.job
        try:
            reply = self._connection.call("job/extend", job.id, job.token, lease_ms, job=job.id)
        except ResponseError as error:
            if not is_stale(error):
                raise
            reply = -1
        self.is_cancelled |= reply == 2
        if reply == -1:
            self.lease.lose()
        elif reply != 1:
            self.lease.stop_handler()

    def requeue(self) -> None:
        self._report("job/giveback", retry_seconds=0)

    def _call(self, handler: Handler) -> list[bytes]:
        if (runs_if := self._options.get("runsIf")) in ("success", "failure"):
            children = self.lease.read(lambda: flows.read_children(self._connection, self.job.id, self.job.token))
            if flows.batch_outcome(children) != runs_if:
                return []
        self.job.data = decode(self._payload)
        result = handler(self.job)
        if inspect.iscoroutine(result):
            result = event_loop.run(result, self.lease.stop_future)
        return [] if result is None else [encode(result)]

    def _time_waited(self) -> float | None:
        """Milliseconds from the job's creation plus its delay until now, on its first claim."""
        if self.job.token != 1:
            return None
        delay = self._options.get("delay")
        due_at = ids.created_at(self.job.id) + (delay if type(delay) is int else 0)
        return time.time() * 1000 + self._connection.clock_offset_ms - due_at

    def _start_timer(self) -> threading.Timer | None:
        ms = self._options.get("timeout")
        if type(ms) is not int or not 0 < ms < threading.TIMEOUT_MAX * 1000:
            return None
        timer = threading.Timer(ms / 1000, self._time_out, [ms])
        timer.start()
        return timer

    def _time_out(self, ms: int) -> None:
        log.warning("Job %s exceeded its timeout of %s ms", self.job.id, ms)
        self._report("job/nack", f"TimeoutError: The job ran for over {ms} ms")

    def _death_reason(self) -> str:
        """Why a failure would be the job's death. Call it first, because retention may delete the job."""
        if not self.is_cancelled:
            return "failed"
        cancel = self._connection.send("HGET", f"{self._connection.prefix}job:{self.job.id}", "cancel")
        return "deadline" if cancel == DEADLINE_REASON else "cancelled"

    def _report(self, command: str, *args: Argument, retry_seconds: float = REPORT_SECONDS) -> None:
        """Sends the outcome, until `retry_seconds` after any outage. The fencing token makes it safe to resend."""
        if not self.lease.take_outcome():
            return
        job = self.job
        self.lease.stop_handler()
        if self.is_cancelled:
            command, args = "job/nack", ("cancelled",)
        ended_at = time.monotonic()
        while True:
            try:
                reason = self._death_reason()
                reply = self._connection.call(command, job.id, job.token, *args, job=job.id)
                break
            except ValkeyError as error:
                if is_stale(error) or time.monotonic() >= max(ended_at, self._connection.outage_at) + retry_seconds:
                    log.warning("Could not report the outcome of job %s: %s", job.id, error)
                    return
            time.sleep(RETRY_SECONDS)
        if reply == b"dead" and reason != "cancelled":
            log.warning("Job %s is dead (%s)", job.id, reason)
        if command != "job/giveback" and reply != 0:
            outcome = "completed" if command == "job/ack" else reply.decode()
            self._stats.record(job.name, outcome, run_ms=(ended_at - self._started_at) * 1000, wait_ms=self._wait_ms)
