"""Decides which sentinel to believe when they disagree (docs/operate/durability.md#sentinel-failover).

A sentinel whose own answer has just changed is ahead of the others, which name the old primary for a moment longer. At
any other time the majority is right, because a sentinel that was cut off can name a former primary for good. Trying the
sentinels in turn would not be safe: that server may still accept writes.
"""

import math
import threading
import time
from collections import Counter
from concurrent.futures import Future, as_completed
from typing import NamedTuple

from valkey.exceptions import AuthenticationError, ConnectionError, ValkeyError

from . import trouble
from .handshake import ask, temporary_socket
from .url import Address, Server

LOGIN_ADVICE = "sentinelPassword is missing or wrong. Sentinels have their own login, apart from the primary's"
SWITCH_TRUST_SECONDS = 4
"""How long a switch counts for more than the majority. Sentinels tell each other within two seconds."""


def address_of(words: list[bytes]) -> Address:
    return words[0].decode(), int(words[1])


class _Query(NamedTuple):
    reply: Future[list[bytes] | None]
    named_before: Address | None


class SentinelAnswers:
    """The primary that each sentinel named last. Only one thread at a time may use it."""

    def __init__(self, server: Server) -> None:
        self.question = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", server.primary_name)
        self._server = server
        self._sentinels = list(dict.fromkeys(server.addresses))
        """In a tie, the earlier one is believed."""
        self._named: dict[Address, Address] = {}
        self._queries: dict[Address, _Query] = {}
        self._switched_to: Address | None = None
        self._trusted_until = -math.inf

    def note(self, sentinel: Address, primary: Address) -> bool:
        """Returns whether this primary is to be believed: the sentinel has switched to it, or a majority names it."""
        is_switch = self._named.get(sentinel, primary) != primary
        self._named[sentinel] = primary
        if is_switch:
            self._switched_to, self._trusted_until = primary, time.monotonic() + SWITCH_TRUST_SECONDS
            self._sentinels.sort(key=lambda each: each != sentinel)
        return is_switch or 2 * list(self._named.values()).count(primary) > len(self._sentinels)

    def note_unusable(self, primary: Address) -> None:
        """Lets another server win the next tie, because this one is unreachable or a replica."""
        self._sentinels.sort(key=lambda each: self._named.get(each) == primary)

    def forget_switch(self) -> None:
        self._switched_to = None

    def find_primary(self) -> Address:
        """Asks all sentinels at once, so that a silent one delays nothing while a majority agrees."""
        if announced := self._announced():
            return announced
        failure: ValkeyError = ConnectionError(f"No sentinel knows the primary {self._server.primary_name}")
        asked = {self._ask(sentinel): sentinel for sentinel in self._sentinels}
        voters: set[Address] = set()
        awaited = set(self._sentinels)
        for reply in as_completed(asked):
            awaited.remove(asked[reply])
            try:
                if self._note_reply(asked[reply]):
                    voters.add(asked[reply])
            except ValkeyError as error:
                # A dead sentinel must not hide a wrong password or certificate.
                if trouble.is_outage(failure):
                    failure = AuthenticationError(LOGIN_ADVICE) if isinstance(error, AuthenticationError) else error
            if voters and (self._announced() or self._is_decided(voters, awaited)):
                break
        if not voters:
            raise failure
        return self._announced() or self._most_named(voters)[0]

    def _most_named(self, voters: set[Address]) -> tuple[Address, int]:
        return Counter(self._named[each] for each in self._sentinels if each in voters).most_common(1)[0]

    def _is_decided(self, voters: set[Address], awaited: set[Address]) -> bool:
        """Whether there is a majority, or the awaited sentinels can neither outvote the others nor report a switch."""
        primary, votes = self._most_named(voters)
        if 2 * votes > len(self._sentinels):
            return True
        counted = [each for each in self._sentinels if each in voters or each in awaited]
        wins_ties = self._named.get(counted[0]) == primary
        return awaited.isdisjoint(self._named) and 2 * votes + wins_ties > len(counted)

    def _announced(self) -> Address | None:
        return self._switched_to if time.monotonic() < self._trusted_until else None

    def _ask(self, sentinel: Address) -> Future[list[bytes] | None]:
        """Joins a query that is still running, so that a silent sentinel takes only one thread."""
        query = self._queries.get(sentinel)
        if query is None or query.reply.done():
            query = _Query(Future(), self._named.get(sentinel))
            threading.Thread(target=self._run, args=[sentinel, query], daemon=True).start()
            self._queries[sentinel] = query
        return query.reply

    def _run(self, sentinel: Address, query: _Query) -> None:
        try:
            with temporary_socket(sentinel, self._server.sentinel_options) as socket:
                words = ask(socket, *self.question)
            query.reply.set_result(words)
        except BaseException as error:
            query.reply.set_exception(error)

    def _note_reply(self, sentinel: Address) -> bool:
        """Returns whether the sentinel knows the primary."""
        query = self._queries[sentinel]
        # An announcement may have overtaken this reply, which must not count as a switch back.
        if (words := query.reply.result()) and self._named.get(sentinel) == query.named_before:
            self.note(sentinel, address_of(words))
        return bool(words)
