"""Stores the log lines of a worker's jobs. No job depends on them, so a line that the server cannot take is dropped."""

import threading
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from valkey.exceptions import ResponseError, ValkeyError

from . import throttled_log
from .batcher import Batcher
from .claim import Claim
from .connection import Call, Connection, is_stale

CALL_LINES_MAX = 500
KEEP_DEFAULT = 1000
KEEP_MAX = 1_000_000
LINE_WAIT_SECONDS = 1
FINISH_SECONDS = 10
WAITING_BYTES_MAX = 16 * 2**20
WAITING_LINES_MAX = 100_000


@dataclass(eq=False)
class Line:
    claim: Claim
    text: bytes
    sent: threading.Event = field(default_factory=threading.Event)
    """Set once the line is stored or dropped."""

    @property
    def call(self) -> Call:
        keep = self.claim.options.get("keepLogs")
        keep = keep if type(keep) is int and 1 <= keep <= KEEP_MAX else KEEP_DEFAULT
        return Call("job/log", (self.text, keep, self.claim.token), self.claim.id)


class LogWriter:
    def __init__(self, connection: Connection) -> None:
        self._connection = connection
        self._batcher = Batcher(self._send)
        self._lock = threading.Lock()
        self._waiting_lines = 0
        self._waiting_bytes = 0

    def write(self, claim: Claim, text: bytes) -> threading.Event | None:
        """Returns the event that is set once the line is sent, or None if there is no room for it."""
        with self._lock:
            has_room = self._waiting_lines < WAITING_LINES_MAX and self._waiting_bytes + len(text) <= WAITING_BYTES_MAX
            if has_room:
                self._waiting_lines += 1
                self._waiting_bytes += len(text)
        if not has_room:
            # Without the lock, because a logging handler may pass the warning to `job.log`.
            _warn(claim, "up to 100,000 lines and 16 MiB can wait for the server")
            return None
        line = Line(claim, text)
        self._batcher.add(line)
        return line.sent

    def _send(self, lines: list[Line]) -> None:
        try:
            for start in range(0, len(lines), CALL_LINES_MAX):
                self._store(lines[start : start + CALL_LINES_MAX])
        except ValkeyError as error:  # The lines may have been stored, so they are not sent again.
            _warn(lines[-1].claim, error)
        finally:
            with self._lock:
                self._waiting_lines -= len(lines)
                self._waiting_bytes -= sum(len(line.text) for line in lines)
            for line in lines:
                line.sent.set()

    def _store(self, lines: list[Line]) -> None:
        for line, reply in zip(lines, self._replies(lines), strict=True):
            if isinstance(reply, Exception) and not is_stale(reply):
                _warn(line.claim, reply)

    def _replies(self, lines: list[Line]) -> Iterator[Any]:
        """The first line goes alone, which loads the script if the server lacks it."""
        command, args, job = lines[0].call
        try:
            yield self._connection.call(command, *args, job=job)
        except ResponseError as refusal:
            yield refusal
        if len(lines) > 1:
            yield from self._connection.call_together([line.call for line in lines[1:]])


class JobLog:
    """The log of one attempt."""

    def __init__(self, writer: LogWriter, claim: Claim) -> None:
        self._writer = writer
        self._claim = claim
        self._last_sent: threading.Event | None = None

    @property
    def has_unsent(self) -> bool:
        return self._last_sent is not None and not self._last_sent.is_set()

    def write(self, text: bytes, *, may_wait: bool) -> None:
        # Behind a line that is overdue, a handler would wait in vain for each one.
        is_behind = self.has_unsent
        if sent := self._writer.write(self._claim, text):
            self._last_sent = sent
            if may_wait and not is_behind:
                sent.wait(LINE_WAIT_SECONDS)

    def finish(self) -> None:
        """Lets the lines go ahead of the outcome, after which the job may be gone or run elsewhere."""
        if self._last_sent is not None:
            self._last_sent.wait(FINISH_SECONDS)


def _warn(claim: Claim, reason: object) -> None:
    throttled_log.warn("Could not store a log line of job %s, which continues without it: %s", claim.id, reason)
