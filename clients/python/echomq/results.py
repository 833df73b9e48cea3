"""Polls for the results of jobs. `Queue` and `AsyncQueue` differ only in how they pass the time between polls."""

import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from contextlib import contextmanager, suppress
from typing import Any

from valkey.exceptions import ValkeyError

from . import trouble
from .causes import STOP_FIELDS, read_report, stop_cause
from .connection import Call, Connection
from .errors import EchoMQError
from .options import milliseconds
from .payload import decode

POLL_SECONDS_MIN = 1 / 512
POLL_SECONDS_MAX = 1 / 4


def wait_ms(wait: float) -> int:
    return milliseconds("wait", wait, most=86_400)


class ResultWait:
    """One caller's wait. `job_id` is the name that the caller used, and `find` returns the job's generated ID."""

    def __init__(self, job_id: str | int, find: Callable[[], str | None], wait: float) -> None:
        self._wait_ms = wait_ms(wait)
        self._find = find
        self._target = ""
        self.outcome: Future[Any] = Future()
        self._job_id = job_id
        self._wait = wait
        self._deadline = time.monotonic() + wait
        self._pause = POLL_SECONDS_MIN

    @property
    def call(self) -> Call:
        return Call("job/result", (self._target, self._wait_ms), self._target)

    def find_job(self) -> bool:
        """Ends the wait if no job has the `job_id`. It is part of a poll, because it too can meet an outage."""
        try:
            self._target = self._target or self._find() or ""
            if not self._target:
                raise self._removed()
        except EchoMQError as error:
            self.outcome.set_exception(error)
        return bool(self._target)

    def next_poll_at(self) -> float:
        """Returns a multiple of the growing pause, so that many waits are due at the same monotonic time."""
        pause, self._pause = self._pause, min(self._pause * 2, POLL_SECONDS_MAX)
        return (time.monotonic() // pause + 1) * pause

    @contextmanager
    def surviving_outage(self) -> Iterator[None]:
        """The server keeps the result for the whole wait, so a later poll can still read it."""
        try:
            yield
        except ValkeyError as error:
            if not self.outcome.done() and (not trouble.is_outage(error) or time.monotonic() >= self._deadline):
                raise

    def ask(self, connection: Connection) -> None:
        if self.find_job():
            command, args, job = self.call
            self.take(connection, *connection.call(command, *args, job=job))

    def take(self, connection: Connection, state: bytes, outcome: bytes) -> None:
        """Ends the wait if this reply of RESULT does."""
        kind, body = outcome[:1], outcome[1:]
        try:
            if kind in (b"c", b"r"):
                self.outcome.set_result(decode(body) if body else None)
            elif kind == b"k":
                text, is_requested = read_report(body)
                fate = "was cancelled" if self._was_cancelled(connection, is_requested) else "is dead"
                raise EchoMQError("job_failed", f"Job {self._job_id} {fate}: {text.decode(errors='replace')}")
            elif kind == b"l":
                message = f"The result of job {self._job_id} is above 1 MiB: retain the job"
                raise EchoMQError("result_too_large", message)
            elif state == b"absent":
                raise self._removed()
            elif time.monotonic() >= self._deadline:
                raise self._timed_out(connection)
        except EchoMQError as error:
            self.outcome.set_exception(error)

    def _removed(self) -> EchoMQError:
        message = f"Job {self._job_id} was cancelled or removed, or finished without keep_result"
        return EchoMQError("job_removed", message)

    def _timed_out(self, connection: Connection) -> EchoMQError:
        """Retries outlast most waits, so it quotes the job's last error. A wait of 0 is a poll, and reads nothing."""
        message = f"Job {self._job_id} did not finish within {self._wait} seconds"
        with suppress(ValkeyError):
            key = f"{connection.prefix}job:{self._target}"
            if self._wait > 0 and (error := connection.send("HGET", key, "last_error")):
                message += f". Its last error: {error.decode(errors='replace')}"
        return EchoMQError("result_timeout", message)

    def _was_cancelled(self, connection: Connection, is_requested: bool) -> bool:
        """Of a job that is deleted or cannot be read, only the outcome's cause is known."""
        with suppress(ValkeyError):
            state, *fields = connection.send("HMGET", f"{connection.prefix}job:{self._target}", "state", *STOP_FIELDS)
            if state == b"dead":
                return stop_cause(*fields) not in (None, "deadline")
        return is_requested


def poll_together(connection: Connection, waits: list[ResultWait]) -> None:
    waits = [wait for wait in waits if wait.find_job()]
    for wait, reply in zip(waits, connection.call_together([wait.call for wait in waits]), strict=True):
        if isinstance(reply, Exception):
            wait.ask(connection)  # This loads a missing script, or raises the error.
        else:
            wait.take(connection, *reply)
