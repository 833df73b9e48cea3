"""Asks one sentinel for the primary, and for the epoch that says how recent its knowledge is."""

from itertools import batched
from typing import Any, NamedTuple

from valkey.exceptions import ResponseError

from .url import Address

PROMOTING = (b"select_slave", b"send_slaveof_noone", b"wait_promotion")
"""The values of failover-state between the election of a leader and the promotion."""


class Answer(NamedTuple):
    primary: Address
    epoch: int | None
    """The sentinel's config-epoch, which each failover raises, unless it refuses to tell."""
    is_promoting: bool = False
    """Whether it leads a failover, and has yet to see the promotion. It names the old primary until then."""


def questions(name: str) -> list[tuple[str, ...]]:
    """During a failover, SENTINEL MASTER has the new epoch beside the old address, so the address comes from a second
    command. That one is sent last, so that a failover between the two cannot give a former primary the newest epoch."""
    return [("SENTINEL", "MASTER", name), ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name)]


def read_answer(socket: Any) -> Answer | None:
    """Reads the replies to both questions. Returns None if the sentinel knows no such primary."""
    try:
        fields = dict(batched(socket.read_response(), 2, strict=True))
    except ResponseError:
        fields = {}
    epoch = int(fields[b"config-epoch"]) if fields else None
    words = socket.read_response()
    return Answer(address_of(words), epoch, fields.get(b"failover-state") in PROMOTING) if words else None


def address_of(words: list[bytes]) -> Address:
    return words[0].decode(), int(words[1])
