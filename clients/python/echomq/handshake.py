"""What a new socket does before its first command (docs/protocol/fence.md)."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from valkey.exceptions import AuthenticationError, ResponseError, ValkeyError

from .errors import EchoMQError
from .primary import Argument
from .rejections import kind_of
from .url import Address

PROTOCOL_VERSION = b"echomq:4.0.0"
LOOKUP_SECONDS = 2


def ask(socket: Any, *parts: Argument) -> Any:
    socket.send_command(*parts)
    return socket.read_response()


def log_in(socket: Any) -> None:
    try:
        socket.on_connect()
    except ResponseError as error:
        # A server that does not know AUTH repeats its arguments.
        error.args = (str(error).partition(", with args")[0],)
        raise


def lookup_socket(address: Address, options: dict[str, Any]) -> Any:
    """Returns a socket outside any pool, with short timeouts. It connects for its first command."""
    own: dict[str, Any] = {
        "host": address[0],
        "port": address[1],
        "lib_name": None,
        "lib_version": None,
        "retry_on_timeout": False,
    }
    options = options | own | {"socket_timeout": LOOKUP_SECONDS, "socket_connect_timeout": LOOKUP_SECONDS}
    options.pop("max_connections", None)
    return options.pop("connection_class")(**options, valkey_connect_func=log_in)


@contextmanager
def temporary_socket(address: Address, options: dict[str, Any]) -> Iterator[Any]:
    socket = lookup_socket(address, options)
    try:
        yield socket
    finally:
        socket.disconnect()


def is_sentinel(options: dict[str, Any], failure: ValkeyError) -> bool:
    """Whether that is why a new socket has failed. A sentinel has no keys or databases, and its own login."""
    is_hint = isinstance(failure, AuthenticationError) or kind_of(failure) == "unknown_command"
    if not is_hint or "host" not in options:
        return False
    login = {"username": None, "password": None} if isinstance(failure, AuthenticationError) else {}
    try:
        with temporary_socket((options["host"], options["port"]), options | login | {"db": 0}) as socket:
            return bool(ask(socket, "ROLE")[0] == b"sentinel")
    except ValkeyError:
        return False


def check_version(send: Callable[..., Any]) -> None:
    if (found := send("GET", "{emq}:version")) is None:
        send("SET", "{emq}:version", PROTOCOL_VERSION, "NX")
        found = send("GET", "{emq}:version")
    if found != PROTOCOL_VERSION:
        raise EchoMQError("fence", f"The server uses protocol {found!r}, but this client needs echomq:4.0.0")


def has_module(socket: Any, prefix: str) -> bool:
    try:
        ask(socket, "EMQ.TAKE", 1, prefix)
    except ResponseError as error:
        return kind_of(error) == "key_count"
    return False
