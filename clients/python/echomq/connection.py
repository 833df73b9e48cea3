"""Sends protocol commands, natively or as Lua scripts, with the keys that spec/ declares."""

import hashlib
import json
import os
import time
from functools import cache
from importlib.resources import files
from typing import Any

from valkey import Valkey
from valkey.exceptions import MasterDownError, NoScriptError, ReadOnlyError, ResponseError, ValkeyError

from .errors import EchoMQError
from .options import checked_name
from .url import parse

PROTOCOL_VERSION = b"echomq:4.0.0"
Argument = bytes | str | int
DEMOTED_TRIES = 3


def key_prefix(queue: str) -> str:
    if queue == "emq":
        raise EchoMQError("invalid_queue", "The queue name 'emq' is reserved: choose another")
    return f"emq:{{{checked_name('The queue name', queue, 'invalid_queue')}}}:"


def is_stale(error: Exception) -> bool:
    """Whether the server rejected a call because this worker no longer holds the job."""
    return str(error).startswith(("EMQSTALE", "EMQSTATE"))


def _is_demoted(error: Exception) -> bool:
    """Whether a replica rejected the call. Redis 6.2 wraps the errors of a script."""
    return isinstance(error, ReadOnlyError | MasterDownError) or "-READONLY " in str(error)


@cache
def _load(command: str) -> tuple[Any, bytes, str]:
    script = files("echomq").joinpath(f"lua/{command}.lua").read_bytes()
    spec = json.loads(files("echomq").joinpath(f"spec/{command}.json").read_bytes())
    return spec, script, hashlib.sha1(script, usedforsecurity=False).hexdigest()


class Connection:
    """A thread-safe connection pool for one queue. It connects, and reconnects, when a command needs it."""

    def __init__(self, queue: str, url: str | None) -> None:
        self.prefix = key_prefix(queue)
        self._digests: dict[str, str] = {}
        url = url or os.environ.get("ECHOMQ_URL")
        if not url:
            raise EchoMQError("invalid_option", "No server is configured: pass url or set ECHOMQ_URL")
        server = parse(url)
        self._may_use_module = server.may_use_module
        self._is_native = False
        self.clock_offset_ms = 0.0
        """The server's time minus the local time, as of the last `server_time`."""
        self.outage_at = 0.0
        """The monotonic time at which the worker's loop last failed to reach the server."""
        try:
            self._client = Valkey.from_url(server.url, valkey_connect_func=self._handshake, **server.options)
            self._pool = self._client.connection_pool
            # Opens no socket. Without it, a misspelled parameter would only fail the first command.
            self._pool.connection_class(**self._pool.connection_kwargs)
        except (TypeError, ValueError, ValkeyError) as error:
            raise EchoMQError("invalid_connection", f"Invalid connection URL parameter: {error}") from None
        self.may_resend = bool(self._pool.connection_kwargs.get("retry_on_timeout"))
        """Whether the URL makes valkey-py repeat a command whose reply was lost."""

    def send(self, *parts: Argument) -> Any:
        """Runs a plain Valkey command."""
        for tries_left in reversed(range(DEMOTED_TRIES)):
            try:
                return self._client.execute_command(*parts)
            except ValkeyError as error:
                self._drop_idle_sockets_after(error)
                # A replica has written nothing, so it is safe to send the command again.
                if not (tries_left and _is_demoted(error)):
                    raise

    def read_together(self, *commands: tuple[Argument, ...]) -> Any:
        """Runs plain commands in order on one socket, so that one server answers them all."""
        pipeline = self._client.pipeline(transaction=False)
        for parts in commands:
            pipeline.execute_command(*parts)
        try:
            return pipeline.execute()
        except ValkeyError as error:
            self._drop_idle_sockets_after(error)
            raise

    def server_time(self) -> int:
        """Returns the server's Unix time in milliseconds."""
        sent_ms = time.time() * 1000
        seconds, microseconds = self.send("TIME")
        now_ms: int = seconds * 1000 + microseconds // 1000
        # Change the estimate only as far as this round trip proves it wrong.
        self.clock_offset_ms = min(max(self.clock_offset_ms, now_ms - time.time() * 1000), now_ms + 1 - sent_ms)
        return now_ms

    def call(self, command: str, *args: Argument, job: str = "", queue: str | None = None) -> Any:
        """Runs a protocol command, named by its path in spec/. `job` is the ID in its keys, if they have one."""
        spec, script, sha = _load(command)
        prefix = self.prefix if queue is None else key_prefix(queue)
        keys = [prefix + key["type"].replace("<id>", job) for key in spec["keys"]]
        if self._is_native:
            try:
                return self.send(f"EMQ.{spec['verb']}", len(keys), *keys, *args)
            except ResponseError:
                # The call may have reconnected to a server without the module.
                if self._is_native:
                    raise
        try:
            return self.send("EVALSHA", self._digests.get(command, sha), len(keys), *keys, *args)
        except NoScriptError:
            # Reloading the digest that a Node.js client is pipelining could reorder its calls, so load a copy.
            sha = self._digests[command] = self.send("SCRIPT LOAD", script + b"-- Python\n")
            return self.send("EVALSHA", sha, len(keys), *keys, *args)

    def close(self) -> None:
        self._client.close()

    def _drop_idle_sockets_after(self, error: ValkeyError) -> None:
        """After a failover behind one address, only new sockets reach the new primary."""
        if _is_demoted(error) or not isinstance(error, ResponseError):
            self._pool.disconnect(inuse_connections=False)

    def _handshake(self, socket: Any) -> None:
        def ask(*parts: Argument) -> Any:
            socket.send_command(*parts)
            return socket.read_response()

        socket.on_connect()
        if ask("GET", "{emq}:version") is None:
            ask("SET", "{emq}:version", PROTOCOL_VERSION, "NX")
        if (found := ask("GET", "{emq}:version")) != PROTOCOL_VERSION:
            socket.disconnect()
            raise EchoMQError("fence", f"The server uses protocol {found!r}, but this client needs echomq:4.0.0")
        if not self._may_use_module:
            return
        try:
            ask("EMQ.TAKE", 1, self.prefix)
        except ResponseError as error:
            self._is_native = "takes 2 keys" in str(error)
