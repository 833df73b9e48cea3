"""Finds the primary through Sentinel, and follows failovers (docs/reference/processes/durability-rules.md).

After a planned failover, the old primary accepts writes for about 10 s and then discards them. So each sentinel has a
subscription, and every call first reads the announcements that have arrived. A thread that read them could be late.
"""

import logging
import math
import selectors
import threading
import time
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from valkey.exceptions import AuthenticationError, ConnectionError, NoPermissionError, ValkeyError

from . import trouble
from .handshake import ask, lookup_socket
from .primary import FROZEN_SECONDS, Primary
from .topology import Request, Topology
from .url import Address, Server

STARTED = b"+elected-leader"
ABORTED = (b"-failover-abort-no-good-slave", b"-failover-abort-slave-timeout")
NAME_POSITIONS = {b"+promoted-slave": 5, b"+switch-master": 0} | dict.fromkeys((STARTED, *ABORTED), 1)
"""For each channel, the word of its messages that is the primary's name."""
HOLD_SECONDS_MAX = 4
RESUBSCRIBE_SECONDS = 1
LOGIN_ADVICE = "sentinelPassword is missing or wrong. Sentinels have their own login, apart from the primary's"
Selector = getattr(selectors, "PollSelector", selectors.SelectSelector)
log = logging.getLogger("echomq")


@dataclass(eq=False)
class Sentinel:
    address: Address
    subscription: Any = None
    subscribe_at: float = 0
    answer: list[bytes] | None = None
    """The primary that it named last."""
    held_until: float = 0
    """Calls wait while it leads a failover."""


class Sentinels(Topology):
    def __init__(self, server: Server, prefix: str, reserving: set[threading.Thread]) -> None:
        super().__init__(server, prefix, reserving)
        self._sentinels = [Sentinel(address) for address in server.addresses]
        """In the order to ask them."""
        self._question = ("SENTINEL", "GET-MASTER-ADDR-BY-NAME", server.primary_name)
        self._address: Address | None = None
        self._is_stale = True
        self._is_closed = False
        self._used_at = time.time()

    def run(self, key: bytes | str, request: Request) -> Any:
        return self._retry(lambda: self._attempt(request))

    def close(self) -> None:
        self._is_closed = True
        for sentinel in self._sentinels:
            self._unsubscribe(sentinel)
        super().close()

    def _attempt(self, request: Request) -> Any:
        primary = self._current()
        # The call may wait for a socket, or open one.
        primary.pool.before_send = lambda: self._assert_current(primary)
        try:
            return request(primary, False)
        except ValkeyError as error:
            if trouble.is_outage(error):
                self._is_stale = True
            raise

    def _assert_current(self, primary: Primary) -> None:
        if self._current() is not primary:
            raise ConnectionError("The call was not sent, because the primary has changed")

    def _check(self, socket: Any) -> None:
        # A sentinel that is cut off can name a demoted server. Without ROLE, the first write finds that out.
        with suppress(NoPermissionError):
            if ask(socket, "ROLE")[0] != b"master":
                raise ConnectionError("The primary that the sentinels name is a replica")
        super()._check(socket)

    def _current(self) -> Primary:
        # The lock comes last, because its holder may have just read an announcement.
        if self._has_news() or self._lock.locked() or self._is_stale:
            with self._looking_up():
                self._catch_up()
        self._used_at = time.time()
        if any(time.monotonic() < sentinel.held_until for sentinel in self._sentinels):
            raise trouble.unsent("The call was not sent, because a failover is in progress")
        return self._primary_at(self._address)

    def _has_news(self) -> bool:
        if time.time() - self._used_at > FROZEN_SECONDS:
            return True
        with Selector() as selector:
            try:
                for sentinel in self._sentinels:
                    if time.monotonic() >= sentinel.subscribe_at:
                        return True
                    if subscription := sentinel.subscription:
                        selector.register(subscription._sock, selectors.EVENT_READ)
                return bool(selector.get_map() and selector.select(0))
            except (KeyError, ValueError, OSError):  # Another thread has closed the socket.
                return True

    def _catch_up(self) -> None:
        for sentinel in self._sentinels:
            self._read(sentinel)
            if time.time() - self._used_at > FROZEN_SECONDS:
                self._unsubscribe(sentinel)
            if time.monotonic() >= sentinel.subscribe_at:
                sentinel.subscribe_at = math.inf
                # In a thread, so that a silent sentinel delays no call.
                threading.Thread(target=self._subscribe, args=[sentinel], daemon=True).start()
        self._used_at = time.time()
        if self._is_stale:
            try:
                self._address = self._look_up()
                self._keep_only({self._address})
            except ValkeyError:
                # The primary can outlive its sentinels.
                if self._address is None:
                    raise
            self._is_stale = False

    def _look_up(self) -> Address:
        failure: ValkeyError = ConnectionError(f"No sentinel knows the primary {self._server.primary_name}")
        for sentinel in self._sentinels:
            socket = lookup_socket(sentinel.address, self._server.sentinel_options)
            try:
                if answer := ask(socket, *self._question):
                    sentinel.answer = answer
                    self._prefer(sentinel)
                    return answer[0].decode(), int(answer[1])
            except ValkeyError as error:
                # A dead sentinel must not hide a wrong password or certificate.
                if trouble.is_outage(failure):
                    failure = AuthenticationError(LOGIN_ADVICE) if isinstance(error, AuthenticationError) else error
            finally:
                socket.disconnect()
        raise failure

    def _prefer(self, sentinel: Sentinel) -> None:
        self._sentinels = sorted(self._sentinels, key=lambda each: each is not sentinel)

    def _subscribe(self, sentinel: Sentinel) -> None:
        """Also asks for the primary, which makes up for a missed announcement."""
        socket = lookup_socket(sentinel.address, self._server.sentinel_options)
        try:
            socket.send_packed_command(socket.pack_commands([self._question, ("SUBSCRIBE", *NAME_POSITIONS)]))
        except ValkeyError:
            sentinel.subscribe_at = time.monotonic() + RESUBSCRIBE_SECONDS
        else:
            sentinel.subscription = socket
            if self._is_closed:
                self._unsubscribe(sentinel)

    def _unsubscribe(self, sentinel: Sentinel, *, pause: float = 0) -> None:
        if socket := sentinel.subscription:
            sentinel.subscription, sentinel.subscribe_at = None, time.monotonic() + pause
            socket.disconnect()
            self._is_stale |= not any(each.subscription for each in self._sentinels)

    def _read(self, sentinel: Sentinel) -> None:
        try:
            while (socket := sentinel.subscription) and socket.can_read():
                self._note(sentinel, socket.read_response())
        except NoPermissionError as error:
            advice = "A failover may lose jobs until the sentinel user may subscribe to all channels"
            log.warning("Cannot subscribe to the sentinel %s:%d (%s). %s", *sentinel.address, error, advice)
            self._unsubscribe(sentinel, pause=math.inf)
        except ValkeyError:
            self._unsubscribe(sentinel, pause=RESUBSCRIBE_SECONDS)

    def _note(self, sentinel: Sentinel, reply: Any) -> None:
        """A sentinel is believed when its own answer changes, so one that lags cannot lead back to the old primary."""
        has_switched = False
        match reply:
            case [_, _]:
                has_switched, sentinel.answer = sentinel.answer not in (None, reply), reply
            case [b"message", channel, text]:
                if text.split()[NAME_POSITIONS[channel]] == self._server.primary_name.encode():
                    sentinel.held_until = time.monotonic() + HOLD_SECONDS_MAX if channel == STARTED else 0
                    has_switched = channel not in (STARTED, *ABORTED)
        if has_switched:
            self._prefer(sentinel)
            self._is_stale = True
