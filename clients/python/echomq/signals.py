"""Handles SIGINT and SIGTERM in the worker's process, but not in the processes that its handlers fork.

A forked child that kept the worker's handlers would ignore `terminate()`, on which `multiprocessing.Pool` relies.
"""

import os
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

from . import default_shutdown

SIGNALS = (signal.SIGINT, signal.SIGTERM)
REPEAT_SECONDS = 1

_replaced: dict[signal.Signals, Any] = {}
_forking = threading.local()


@contextmanager
def calling(stop: Callable[[], None], *, only_if_handled: bool = False) -> Iterator[None]:
    """Calls `stop` on either signal. Only the main thread can handle signals, so in others it does nothing.

    With `only_if_handled`, a signal for which the program has set no handler starts the default shutdown instead.

    A launcher may forward a signal that the process has already received, so a repeat within a second is ignored.
    A later one has its usual effect.
    """
    if threading.current_thread() is not threading.main_thread():
        yield
        return
    first_at: float | None = None

    def on_signal(number: int, _frame: object) -> None:
        nonlocal first_at
        if first_at is None:
            first_at = time.monotonic()
            is_unhandled = only_if_handled and default_shutdown.is_default(_replaced.get(signal.Signals(number)))
            (default_shutdown.start if is_unhandled else stop)()
        elif time.monotonic() - first_at >= REPEAT_SECONDS:
            _restore_handlers()
            signal.raise_signal(number)

    _replaced.update({number: signal.signal(number, on_signal) for number in SIGNALS})
    try:
        yield
    finally:
        _restore_handlers()


def _restore_handlers() -> None:
    while _replaced:
        number, action = _replaced.popitem()
        signal.signal(number, signal.SIG_DFL if action is None else action)


def _block() -> None:
    """A signal that reached the child before its handlers were restored would be lost."""
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)


def _unblock() -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _start_child() -> None:
    _restore_handlers()
    default_shutdown.forget()
    _unblock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_block, after_in_parent=_unblock, after_in_child=_start_child)
