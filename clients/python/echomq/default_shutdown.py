"""Puts running jobs back before a signal that the program does not handle ends the process.

It does not wait for long jobs, because Docker kills after ten seconds. Nor does it stop them: a handler's `except`
block could undo the work of a job that then runs again.
"""

import multiprocessing
import os
import signal
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import NamedTuple

FINISH_SECONDS = 1
REQUEUE_SECONDS = 0.5
POLL_SECONDS = 0.01
LAST_SWITCH_SECONDS = 0.1


class RunningWorker(NamedTuple):
    finish: Callable[[], None]
    """Stops claiming, so that `run` returns once the running jobs have finished."""
    take_jobs: Callable[[], Callable[[], None] | None]
    """Takes the unfinished jobs from their handlers. If there are any, it returns a function that requeues them."""


_workers: set[RunningWorker] = set()
_exits: list[threading.Thread] = []


@contextmanager
def registered(worker: RunningWorker) -> Iterator[None]:
    """After a signal, the main thread goes on only if no handler is left for its clean-up to disturb."""
    _workers.add(worker)
    try:
        yield
    finally:
        _workers.discard(worker)
        while _exits and threading.current_thread() is threading.main_thread():
            _exits.pop().join()


def start() -> None:
    """For a worker in the main thread. Its `run` returns if all workers stop in time. Otherwise the process exits."""

    def exit_unless_stopped() -> None:
        if not _stop_workers():
            _terminate_children()
            os._exit(0)

    _exits.append(threading.Thread(target=exit_unless_stopped, daemon=True))
    _exits[-1].start()


def listen() -> None:
    """Covers workers in other threads, which cannot set a handler. Programs handle SIGINT as `KeyboardInterrupt`."""
    if threading.current_thread() is threading.main_thread() and signal.getsignal(signal.SIGTERM) is signal.SIG_DFL:
        signal.signal(signal.SIGTERM, _on_sigterm)


def is_default(action: object) -> bool:
    """Whether a signal's handler is none of the program's own."""
    return action in (signal.SIG_DFL, signal.default_int_handler, _on_sigterm)


def forget() -> None:
    """A forked child has none of its parent's workers."""
    _workers.clear()
    _exits.clear()
    if signal.getsignal(signal.SIGTERM) is _on_sigterm:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)


def _on_sigterm(number: int, _frame: object) -> None:
    # A handler that has replaced this one may call it.
    if signal.getsignal(number) is not _on_sigterm:
        return
    signal.signal(number, lambda *_: None)  # A launcher may forward the signal.
    _stop_workers()
    signal.signal(number, signal.SIG_DFL)
    signal.raise_signal(number)
    os._exit(128 + number)  # Process 1 of a container ignores a signal without a handler.


def _stop_workers() -> bool:
    """Returns whether every worker has stopped, with all of its jobs finished."""
    for worker in _workers.copy():
        worker.finish()
    if _wait_for(lambda: not _workers, FINISH_SECONDS):
        return True
    requeues = [requeue for worker in _workers.copy() if (requeue := worker.take_jobs())]
    # Any of these can block, as on an unreachable server.
    threads = [threading.Thread(target=task, daemon=True) for task in (*requeues, _flush_output)]
    for thread in threads:
        thread.start()
    if not requeues:
        return _wait_for(lambda: not _workers, REQUEUE_SECONDS)
    _wait_for(lambda: not any(thread.is_alive() for thread in threads), REQUEUE_SECONDS)
    return False


def _terminate_children() -> None:
    """`os._exit` skips the clean-up of `multiprocessing`, and a pool's processes would outlive their parent."""
    children = multiprocessing.active_children()
    if children:
        # Keeps this thread running until the exit, so that no handler learns that its pool is broken.
        sys.setswitchinterval(LAST_SWITCH_SECONDS)
    for child in children:
        with suppress(OSError, ValueError):  # Its handler may have closed it meanwhile.
            child.terminate()


def _flush_output() -> None:
    with suppress(Exception):
        sys.stdout.flush()


def _wait_for(is_done: Callable[[], bool], seconds: float) -> bool:
    deadline = time.monotonic() + seconds
    while not is_done() and time.monotonic() < deadline:
        time.sleep(POLL_SECONDS)
    return is_done()
