"""Sends protocol commands, natively or as Lua scripts, with the keys that spec/ declares."""

import hashlib
import json
import os
from functools import cache
from importlib.resources import files
from typing import Any
from urllib.parse import parse_qs, urlsplit

from valkey import Valkey
from valkey.exceptions import NoScriptError, ResponseError

from .errors import EchoMQError
from .options import checked_name

PROTOCOL_VERSION = b"echomq:4.0.0"
Argument = bytes | str | int


def key_prefix(queue: str) -> str:
    if queue == "emq":
        raise EchoMQError("invalid_queue", "The queue name 'emq' is reserved: choose another")
    return f"emq:{{{checked_name('The queue name', queue, 'invalid_queue')}}}:"


def is_stale(error: Exception) -> bool:
    """Whether the server rejected a call because this worker no longer holds the job."""
    return str(error).startswith(("EMQSTALE", "EMQSTATE"))


def _tls_options(url: str) -> dict[str, Any]:
    """By default, valkey-py accepts a trusted certificate that was issued for any host."""
    parts = urlsplit(url)
    is_verified = parse_qs(parts.query).get("ssl_cert_reqs") != ["none"]
    return {"ssl_check_hostname": is_verified} if parts.scheme in ("rediss", "valkeys") else {}


@cache
def _load(command: str) -> tuple[Any, bytes, str]:
    script = files("echomq").joinpath(f"lua/{command}.lua").read_bytes()
    spec = json.loads(files("echomq").joinpath(f"spec/{command}.json").read_bytes())
    return spec, script, hashlib.sha1(script, usedforsecurity=False).hexdigest()


class Connection:
    """A thread-safe connection pool for one queue. It connects, and reconnects, when a command needs it."""

    def __init__(self, queue: str, url: str | None) -> None:
        self.prefix = key_prefix(queue)
        url = url or os.environ.get("ECHOMQ_URL")
        if not url:
            raise EchoMQError("invalid_option", "No server is configured: pass url or set ECHOMQ_URL")
        self._is_native = False
        self._client = Valkey.from_url(url, socket_timeout=10, valkey_connect_func=self._handshake, **_tls_options(url))

    def send(self, *parts: Argument) -> Any:
        """Runs a plain Valkey command."""
        return self._client.execute_command(*parts)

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
            return self.send("EVALSHA", sha, len(keys), *keys, *args)
        except NoScriptError:
            self.send("SCRIPT LOAD", script)
            return self.send("EVALSHA", sha, len(keys), *keys, *args)

    def close(self) -> None:
        self._client.close()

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
        try:
            ask("EMQ.TAKE", 1, self.prefix)
        except ResponseError as error:
            self._is_native = "takes 2 keys" in str(error)
