"""Runs one claimed job, renews its lease and reports its outcome."""

import inspect
import logging
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, InvalidStateError
from contextlib import suppress
from typing import Any

from valkey.exceptions import ResponseError, ValkeyError

from . import event_loop, flows
from .connection import Argument, Connection, is_stale
from .errors import EchoMQError, UnrecoverableError, error_text
from .job import Job
from .payload import decode, encode

Handler = Callable[[Job], object]
REPORT_SECONDS = 60
log = logging.getLogger("echomq")


class Attempt:
    def __init__(self, connection: Connection, claim: list[Any]) -> None:
        self.job = Job(connection, claim)
        self._connection = connection
        self._payload: bytes = claim[2]
        self._options: dict[str, Any] = {}
        with suppress(EchoMQError):
            if isinstance(options := decode(claim[4]), dict):
                self._options = options
        self._is_cancelled = False
        self._stop: Future[None] = Future()
        # Acquired once, by the first of the handler's outcome, the timeout, a lost lease and the shutdown deadline.
        self._outcome = threading.Lock()

    def run(self, handler: Handler) -> None:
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
        self._is_cancelled |= reply == 2
        # The server accepts the outcome of a stalled job, but a handler that is told to stop leaves its work undone.
        if reply == -1 and self._outcome.acquire(blocking=False):
            log.warning("Job %s was removed or lost its lease, so this attempt's outcome is discarded", job.id)
        if reply != 1:
            self._stop_handler()

    def requeue(self) -> None:
        self._report("job/giveback", retry_seconds=0)

    def _call(self, handler: Handler) -> list[bytes]:
        if not flows.should_run(self._connection, self.job.id, self._options.get("runsIf")):
            return []
        self.job.data = decode(self._payload)
        result = handler(self.job)
        if inspect.iscoroutine(result):
            result = event_loop.run(result, self._stop)
        return [] if result is None else [encode(result)]

    def _stop_handler(self) -> None:
        self.job.stopped.set()
        with suppress(InvalidStateError):
            self._stop.set_result(None)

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

    def _report(self, command: str, *args: Argument, retry_seconds: float = REPORT_SECONDS) -> None:
        """Sends the outcome. The fencing token makes it safe to resend during an outage."""
        if not self._outcome.acquire(blocking=False):
            return
        job = self.job
        self._stop_handler()
        if self._is_cancelled:
            command, args = "job/nack", ("cancelled",)
        deadline = time.monotonic() + retry_seconds
        while True:
            try:
                self._connection.call(command, job.id, job.token, *args, job=job.id)
                return
            except ValkeyError as error:
                if is_stale(error) or time.monotonic() >= deadline:
                    log.warning("Could not report the outcome of job %s: %s", job.id, error)
                    return
            time.sleep(0.25)
