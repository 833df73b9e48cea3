"""Sends protocol commands, natively or as Lua scripts, with the keys that spec/ declares."""

import hashlib
import json
import os
import time
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from importlib.resources import files
from typing import Any, NamedTuple

from valkey import Valkey
from valkey.exceptions import NoPermissionError, NoScriptError, ResponseError, ValkeyError

from . import trouble
from .errors import EchoMQError
from .options import checked_name
from .sockets import SocketLimit
from .url import parse

PROTOCOL_VERSION = b"echomq:4.0.0"
Argument = bytes | str | int
DEMOTED_TRIES = 3
REGISTER_SECONDS = 60
FROZEN_SECONDS = 180


class Call(NamedTuple):
    """A protocol command, as for `Connection.call`."""

    command: str
    args: tuple[Argument, ...]
    job: str = ""


def key_prefix(queue: str) -> str:
    if queue == "emq":
        raise EchoMQError("invalid_queue", "The queue name 'emq' is reserved: choose another")
    return f"emq:{{{checked_name('The queue name', queue, 'invalid_queue')}}}:"


def is_stale(error: Exception) -> bool:
    """Whether the server rejected a call because this worker no longer holds the job."""
    return str(error).startswith(("EMQSTALE", "EMQSTATE"))


@cache
def _load(command: str) -> tuple[Any, bytes, str]:
    script = files("echomq").joinpath(f"lua/{command}.lua").read_bytes()
    spec = json.loads(files("echomq").joinpath(f"spec/{command}.json").read_bytes())
    return spec, script, hashlib.sha1(script, usedforsecurity=False).hexdigest()


class Connection:
    """A thread-safe connection pool for one queue. It connects, and reconnects, when a command needs it."""

    def __init__(self, queue: str, url: str | None) -> None:
        self.prefix = key_prefix(queue)
        self._queue = queue
        self._digests: dict[str, str] = {}
        self._next_registration = 0.0
        self._replied_at = time.time()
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
            # The parameter may be the rest of a password that contains a question mark or an ampersand.
            may_be_secret = "%40" in server.url or "password=" in url
            problem = "check its name and value, and percent-encode any password" if may_be_secret else error
            raise EchoMQError("invalid_connection", f"Invalid connection URL parameter: {problem}") from None
        self._sockets = SocketLimit(self._pool.max_connections if "max_connections=" in server.url else None)
        self.may_resend = bool(self._pool.connection_kwargs.get("retry_on_timeout"))
        """Whether the URL makes valkey-py repeat a command whose reply was lost."""

    def send(self, *parts: Argument) -> Any:
        """Runs a plain Valkey command."""
        for tries_left in reversed(range(DEMOTED_TRIES)):
            try:
                return self._exchange(lambda: self._client.execute_command(*parts))
            except ValkeyError as error:
                # A replica has written nothing, so it is safe to send the command again.
                if not (tries_left and trouble.is_demoted(error)):
                    raise

    def read_together(self, *commands: tuple[Argument, ...]) -> Any:
        """Runs plain commands in order on one socket, so that one server answers them all."""
        pipeline = self._client.pipeline(transaction=False)
        for parts in commands:
            pipeline.execute_command(*parts)
        return self._exchange(pipeline.execute)

    def reserve_socket(self) -> None:
        """From now on, the current thread never waits behind others."""
        self._sockets.reserve()

    def register_queue(self) -> None:
        """Lists the queue for the dashboard and the CLI. It repeats, because a queue in use can be obliterated."""
        if time.monotonic() >= self._next_registration:
            with suppress(ResponseError):  # An ACL or a full server may refuse it.
                self.send("SADD", "{emq}:queues", self._queue)
            self._next_registration = time.monotonic() + REGISTER_SECONDS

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
            sha = self._digests[command] = self._load_script(script + b"-- Python\n")
            return self.send("EVALSHA", sha, len(keys), *keys, *args)

    def call_together(self, calls: list[Call]) -> list[Any]:
        """Runs commands of this queue in order, in one round trip. A refusal is returned in place of its reply.

        A command whose script the server lacks is not run: `call` loads the script.
        """
        pipeline = self._client.pipeline(transaction=False)
        for command, args, job in calls:
            spec, _, sha = _load(command)
            head = [f"EMQ.{spec['verb']}"] if self._is_native else ["EVALSHA", self._digests.get(command, sha)]
            keys = [self.prefix + key["type"].replace("<id>", job) for key in spec["keys"]]
            pipeline.execute_command(*head, len(keys), *keys, *args)
        replies: list[Any] = self._exchange(lambda: pipeline.execute(raise_on_error=False))
        return replies

    def close(self) -> None:
        self._client.close()

    def _load_script(self, script: bytes) -> str:
        sha = hashlib.sha1(script, usedforsecurity=False).hexdigest()
        try:
            self.send("SCRIPT LOAD", script)
        except ResponseError as refusal:
            if not trouble.is_full(refusal):
                raise
            # From Valkey 9.2, a full server refuses that. It still caches a script that it runs, even one that fails.
            try:
                self.send("EVAL_RO", script, 0)
            except ResponseError as error:
                if isinstance(error, NoPermissionError) or trouble.is_full(error) or "unknown command" in str(error):
                    raise refusal from None
        return sha

    def _exchange(self, call: Callable[[], Any]) -> Any:
        # A frozen process, such as a serverless function, sends no keep-alive probes, and its monotonic clock may stop.
        if time.time() - self._replied_at > FROZEN_SECONDS:
            self._pool.disconnect(inuse_connections=False)
        try:
            reply = self._sockets.run(call)
        except ValkeyError as error:
            trouble.mark(error)
            # After a failover behind one address, only new sockets reach the new primary.
            if trouble.is_demoted(error) or not isinstance(error, ResponseError):
                self._pool.disconnect(inuse_connections=False)
            raise
        self._replied_at = time.time()
        return reply

    def _handshake(self, socket: Any) -> None:
        def ask(*parts: Argument) -> Any:
            socket.send_command(*parts)
            return socket.read_response()

        try:
            socket.on_connect()
        except ResponseError as error:
            # A server that does not know AUTH repeats its arguments.
            error.args = (str(error).partition(", with args")[0],)
            raise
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
