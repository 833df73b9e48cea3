"""Decides which sentinel to believe when they disagree (docs/operate/durability.md#sentinel-failover).

The highest epoch is right, as it is among the sentinels themselves: one that has restarted with its original file, or
was cut off, names a former primary with a lower one. Among equal epochs, the majority is right. An announcement has no
epoch, so it counts for a moment if it replaces the primary that is believed. Trying the sentinels in turn would not be
safe: a former primary may still accept writes.
"""

import math
import threading
import time
from collections import Counter
from collections.abc import Collection
from concurrent.futures import FIRST_COMPLETED, Future, wait
from typing import NamedTuple

from valkey.exceptions import AuthenticationError, ConnectionError, ValkeyError

from . import trouble
from .handshake import temporary_socket
from .sentinel_question import Answer, questions, read_answer
from .url import Address, Server

LOGIN_ADVICE = "sentinelPassword is missing or wrong. Sentinels have their own login, apart from the primary's"
SWITCH_TRUST_SECONDS = 4
"""How long an announcement counts for more than any answer. Sentinels tell each other within two seconds."""
LATE_ANSWER_SECONDS = 0.1
"""How long a decided lookup waits for the other sentinels, of which one may have a higher epoch."""


class _Query(NamedTuple):
    reply: Future[Answer | None]
    answer_before: Answer | None


class _Verdict(NamedTuple):
    primary: Address
    votes: int
    is_clear: bool
    """Whether most of the sentinels name it, or a voter's epoch is lower."""


class SentinelAnswers:
    """The last answer of each sentinel. Only one thread at a time may use it."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self._sentinels = list(dict.fromkeys(server.addresses))
        """In a tie, the earlier one is believed."""
        self._answers: dict[Address, Answer] = {}
        self._queries: dict[Address, _Query] = {}
        self._switched_to: Address | None = None
        self._trusted_until = -math.inf

    def note(self, sentinel: Address, answer: Answer) -> Address | None:
        """Returns the primary, if the answers now make it clear."""
        self._answers[sentinel] = answer
        verdict = self._verdict(self._answers)
        return verdict.primary if verdict.is_clear else None

    def announce(self, sentinel: Address, former: Address, primary: Address) -> None:
        """Takes a sentinel's announcement that it has replaced one primary with another."""
        if not self._answers or former == (self._announced() or self._verdict(self._answers).primary):
            self._switched_to, self._trusted_until = primary, time.monotonic() + SWITCH_TRUST_SECONDS
            self._sentinels.sort(key=lambda each: each != sentinel)
        self._answers[sentinel] = Answer(primary, self._answers.get(sentinel, Answer(primary, 0)).epoch)

    def is_promoting(self, sentinel: Address) -> bool:
        return sentinel in self._answers and self._answers[sentinel].is_promoting

    def note_unusable(self, primary: Address) -> None:
        """Lets another server win the next tie, because this one is unreachable or a replica."""
        self._sentinels.sort(key=lambda each: self._names(each, primary))

    def forget_switch(self) -> None:
        self._switched_to = None

    def find_primary(self) -> Address:
        """Asks all sentinels at once, so that a silent one hardly delays a majority that agrees."""
        if announced := self._announced():
            return announced
        failure: ValkeyError = ConnectionError(f"No sentinel knows the primary {self._server.primary_name}")
        awaited = {self._ask(sentinel): sentinel for sentinel in self._sentinels}
        voters: set[Address] = set()
        while awaited:
            if is_decided := bool(voters) and self._is_decided(voters, set(awaited.values())):
                replies = wait(awaited, LATE_ANSWER_SECONDS).done
            else:
                replies = wait(awaited, return_when=FIRST_COMPLETED).done
            for sentinel in map(awaited.pop, replies):
                try:
                    if self._note_reply(sentinel):
                        voters.add(sentinel)
                except ValkeyError as error:
                    # A dead sentinel must not hide a wrong password or certificate.
                    if trouble.is_outage(failure):
                        failure = AuthenticationError(LOGIN_ADVICE) if isinstance(error, AuthenticationError) else error
            if is_decided:
                break
        if not voters:
            raise failure
        return self._conclude(voters)

    def _conclude(self, voters: set[Address]) -> Address:
        """A silent sentinel's higher epoch counts until a majority has answered without it, because reconfiguring the
        others by hand resets theirs."""
        if self._is_majority(len(voters)):
            self._answers = {voter: self._answers[voter] for voter in voters}
        newest = self._newest(self._answers)
        return self._verdict(newest if newest.isdisjoint(voters) else voters).primary

    def _verdict(self, voters: Collection[Address]) -> _Verdict:
        newest = self._newest(voters)
        named = Counter(self._answers[each].primary for each in self._sentinels if each in newest)
        [(primary, votes)] = named.most_common(1)
        return _Verdict(primary, votes, self._is_majority(votes) or len(newest) < len(voters))

    def _newest(self, sentinels: Collection[Address]) -> set[Address]:
        """Those with the highest epoch. If one does not tell its own, they cannot be compared, and all count."""
        epochs = {each: answer.epoch for each, answer in self._answers.items() if each in sentinels}
        told = [epoch for epoch in epochs.values() if epoch is not None]
        return {each for each, epoch in epochs.items() if len(told) < len(epochs) or epoch == max(told)}

    def _is_decided(self, voters: set[Address], awaited: set[Address]) -> bool:
        """Whether the awaited sentinels are not known to be ahead of the voters, and cannot outvote them."""
        if self._newest(voters | awaited).isdisjoint(voters):
            return False
        primary, votes, is_clear = self._verdict(voters)
        counted = [each for each in self._sentinels if each in voters or each in awaited]
        wins_ties = self._names(counted[0], primary)
        return is_clear or (awaited.isdisjoint(self._answers) and 2 * votes + wins_ties > len(counted))

    def _is_majority(self, count: int) -> bool:
        return 2 * count > len(self._sentinels)

    def _names(self, sentinel: Address, primary: Address) -> bool:
        return sentinel in self._answers and self._answers[sentinel].primary == primary

    def _announced(self) -> Address | None:
        return self._switched_to if time.monotonic() < self._trusted_until else None

    def _ask(self, sentinel: Address) -> Future[Answer | None]:
        """Joins a query that is still running, so that a silent sentinel takes only one thread."""
        query = self._queries.get(sentinel)
        if query is None or query.reply.done():
            query = _Query(Future(), self._answers.get(sentinel))
            threading.Thread(target=self._run, args=[sentinel, query], daemon=True).start()
            self._queries[sentinel] = query
        return query.reply

    def _run(self, sentinel: Address, query: _Query) -> None:
        try:
            with temporary_socket(sentinel, self._server.sentinel_options) as socket:
                socket.send_packed_command(socket.pack_commands(questions(self._server.primary_name)))
                answer = read_answer(socket)
            query.reply.set_result(answer)
        except BaseException as error:
            query.reply.set_exception(error)

    def _note_reply(self, sentinel: Address) -> bool:
        """Returns whether the sentinel knows the primary."""
        query = self._queries[sentinel]
        # An announcement may have overtaken this reply, which is then the older one.
        if (answer := query.reply.result()) and self._answers.get(sentinel) in {None, query.answer_before}:
            self._answers[sentinel] = answer
        return bool(answer)
