"""Adds jobs, cancels them, sends them messages and waits for their results."""

import time
import uuid
from contextlib import suppress
from typing import Any, Literal, Self, Unpack, cast

from valkey.exceptions import ResponseError, ValkeyError

from . import flows, ids
from .connection import Argument, Connection
from .errors import EchoMQError
from .options import JobOptions, checked_name, integer, milliseconds, stored_options
from .payload import decode, encode

BACKLOG_FULL = 5  # The verdict of ADMIT for a job that a backlog cap rejects.
ID_TRIES = 12
POLL_SECONDS_MAX = 0.25
SendOutcome = Literal["sent", "duplicate", "finished", "gone"]


class Queue:
    """A thread-safe producer. `url` defaults to the environment variable ECHOMQ_URL."""

    def __init__(self, name: str, url: str | None = None) -> None:
        self._connection = Connection(name, url)

    def add(self, name: str, data: object, **options: Unpack[JobOptions]) -> str:
        """Adds a job and returns its ID. After a connection error, the job may or may not have been stored."""
        payload = encode(data)
        values: dict[str, Argument] = {"n": checked_name("The job name", name, "invalid_name")}
        if "priority" in options:
            values["p"] = integer("priority", options["priority"], 0, 2**21)
        if "lane" in options:
            values["g"] = checked_name("lane", options["lane"], "invalid_lane")
        if stored := stored_options(options):
            values["o"] = encode(stored)
        if delay := options.get("delay"):
            values["i"] = milliseconds("delay", delay)
        self._connection.register_queue()
        for _ in range(ID_TRIES):
            counter = self._connection.send("HINCRBY", "{emq}:ids", "next", 1)
            job_id = ids.job_id(self._connection.server_time(), counter)
            is_in_use = self._connection.call("job/admit", "".join(values), 1, job_id, payload, *values.values())
            if is_in_use and is_in_use[1][0] == BACKLOG_FULL:
                full = "The queue" if is_in_use[1][1] == b"queue" else f"Lane {options.get('lane')!r}"
                raise EchoMQError("backlog_full", f"{full} has reached its maxWaiting limit, so the job was not added")
            if not is_in_use or self._was_resent(job_id, name, payload):
                return job_id
        raise EchoMQError("id_collision", f"The job was not added, because {ID_TRIES} new IDs were all in use")

    def add_and_wait(self, name: str, data: object, *, wait: float = 60, **options: Unpack[JobOptions]) -> Any:
        """Adds a job and returns its result, waiting up to `wait` seconds."""
        milliseconds("wait", wait, most=86_400)
        options.setdefault("keep_result", 60)
        return self.result(self.add(name, data, **options), wait=wait)

    def result(self, job_id: str | int, *, wait: float = 60) -> Any:
        """Waits for a job's result, by ID or `jobId`. A job that may finish before this call needs `keep_result`."""
        wait_ms = milliseconds("wait", wait, most=86_400)
        removed = f"Job {job_id} was removed, or finished without keep_result"
        if (target := self._find(job_id) or self._find(job_id, "rs")) is None:
            raise EchoMQError("job_removed", removed)
        deadline, pause = time.monotonic() + wait, 0.002
        while True:
            state, outcome = self._connection.call("job/result", target, wait_ms, job=target)
            kind, body = outcome[:1], outcome[1:]
            if kind in (b"c", b"r"):
                return decode(body) if body else None
            if kind == b"k":
                raise EchoMQError("job_failed", f"Job {job_id} is dead: {body.decode(errors='replace')}")
            if kind == b"l":
                raise EchoMQError("result_too_large", f"The result of job {job_id} is above 1 MiB: retain the job")
            if state == b"absent":
                raise EchoMQError("job_removed", removed)
            if time.monotonic() >= deadline:
                raise EchoMQError("result_timeout", f"Job {job_id} did not finish within {wait} seconds")
            time.sleep(pause)
            pause = min(pause * 2, POLL_SECONDS_MAX)

    def cancel(self, job_id: str | int, reason: str = "") -> Literal["marked", "removed", "gone"]:
        """Removes a waiting job, or marks an active one so that it stops, by ID or `jobId`. Bulk retries skip it."""
        if (target := self._find(job_id)) is None:
            return "gone"
        reply = self._connection.call("job/cancel", target, reason, "fail_withdraw", job=target)
        if reply == 2:
            # A parent that requires the job fails. If it is in another queue, this queue's workers would report it too.
            with suppress(ValkeyError):
                flows.deliver_signals(self._connection)
        elif reply != 1:
            # Only this mode has a worker cancel the children of a dead workflow.
            reply = self._connection.call("job/cancel", target, reason, "withdraw", job=target)
        return "marked" if reply == 1 else "removed" if reply == 2 else "gone"

    def send(self, job_id: str | int, name: str, data: object = None, *, key: str | None = None) -> SendOutcome:
        """Sends a message to the `step.wait` of the job with this ID or `jobId`. `key` makes a repeat harmless."""
        checked_name("The message name", name, "invalid_name")
        payload = encode(data)
        if key is not None:
            checked_name("The message key", key, "invalid_name")
        if (target := self._find(job_id)) is None:
            return "gone"
        # The `valkey` package may repeat the call, which must not deliver the message twice.
        own_key = uuid.uuid4().hex if self._connection.may_resend else ""
        try:
            outcome = self._deliver(target, name, payload, key or own_key)
        except ResponseError as error:
            if "EMQFULL" not in str(error):
                raise
            message = f"The message was not sent: job {target} can buffer 1000 messages or 16 MiB"
            raise EchoMQError("full", message) from None
        return "sent" if key is None and outcome == "duplicate" else cast(SendOutcome, outcome)

    def close(self) -> None:
        self._connection.close()

    def _deliver(self, target: str, name: str, payload: bytes | str, key: str) -> str:
        """Passes `any`, which resumes a suspended job whatever it waited for: new code may wait for other names."""
        reply = self._connection.call("steps/ssend", target, name, payload, key, "any", job=target)
        return cast(bytes, reply).decode()

    def _find(self, job_id: str | int, kind: Literal["id", "rs"] = "id") -> str | None:
        """Returns the ID for an ID or a custom `jobId`, or `None` if no job has that `jobId`."""
        if ids.is_job_id(job_id):
            return str(job_id)
        found = self._connection.send("GET", self._connection.prefix + ids.alias_key(job_id, kind))
        return None if found is None else str(found.decode())

    def _was_resent(self, job_id: str, name: str, payload: bytes) -> bool:
        """Whether the job that has this ID was stored by an earlier copy of the call (docs/protocol/ids.md)."""
        if not self._connection.may_resend:
            return False
        key = f"{self._connection.prefix}job:{job_id}"
        stored_name, stored_payload, claims = self._connection.send("HMGET", key, "name", "payload", "attempts")
        if claims is None:  # It has already completed.
            return True
        return (stored_name or b"default") == name.encode() and (stored_payload == payload or claims != b"0")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
