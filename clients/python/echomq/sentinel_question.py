"""Asks one sentinel for the primary, and for the epoch that says how recent its knowledge is."""

from itertools import batched
from typing import Any, NamedTuple

from valkey.exceptions import ResponseError

from .url import Address


class Answer(NamedTuple):
    primary: Address
    epoch: int | None
    """The sentinel's config-epoch, which each failover raises, unless it refuses to tell."""


def questions(name: str) -> list[tuple[str, ...]]:
    """During a failover, SENTINEL MASTER has the new epoch beside the old address, so the address comes from a second
    command. That one is sent last, so that a failover between the two cannot give a former primary the newest epoch."""
    return [("SENTINEL", "MASTER", name), ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)]


def read_answer(socket: Any) -> Answer | None:
    """Reads the replies to both questions. Returns None if the sentinel knows no such primary."""
    try:
        epoch = int(dict(batched(socket.read_response(), 2, strict=True))[b"config-epoch"])
    except ResponseError:
        epoch = None
    words = socket.read_response()
    return Answer(address_of(words), epoch) if words else None


def address_of(words: list[bytes]) -> Address:
    return words[0].decode(), int(words[1])
