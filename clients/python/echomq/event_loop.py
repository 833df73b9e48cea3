"""Runs async handlers. They share one event loop, because an async client only works on the loop that first used it."""

import asyncio
import logging
import os
import threading
from collections.abc import Coroutine
from contextlib import suppress
from contextvars import Context
from functools import cache
from typing import Any

from .lease import Lease

_starting = threading.Lock()
_tasks: set[asyncio.Task[None]] = set()
"""The loop holds its tasks only weakly."""
log = logging.getLogger("echomq")


@cache
def _shared_loop(pid: int) -> asyncio.AbstractEventLoop:
    """Cached by process, because the loop's thread does not survive a fork."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=_run_forever, args=[loop], daemon=True).start()
    return loop


def _run_forever(loop: asyncio.AbstractEventLoop) -> None:
    """asyncio stops the loop when any task exits. The task keeps that exception for the code that awaits it."""
    while True:
        try:
            loop.run_forever()
        except (SystemExit, KeyboardInterrupt) as error:
            log.warning("An asyncio task or callback raised %s. The worker keeps running", type(error).__name__)


def start(coroutines: list[Coroutine[Any, Any, None]]) -> None:
    """Runs each in a task with no context variables, as in a new thread. One call wakes the loop only once."""
    loop = _loop()

    def create_tasks() -> None:
        for coroutine in coroutines:
            task = loop.create_task(coroutine, context=Context())
            _tasks.add(task)
            task.add_done_callback(_tasks.discard)

    loop.call_soon_threadsafe(create_tasks)


def run(coroutine: Coroutine[Any, Any, object], lease: Lease) -> object:
    """Blocks until the coroutine has ended, including its cleanup. It is cancelled when the handler is told to stop."""
    ended = threading.Event()
    results: list[object] = []
    errors: list[BaseException] = []

    async def supervise() -> None:
        try:
            results.append(await until_stopped(coroutine, lease))
        except BaseException as error:
            errors.append(error)
        ended.set()

    asyncio.run_coroutine_threadsafe(supervise(), _loop())
    ended.wait()
    if errors:
        raise errors.pop()
    return results.pop()


async def until_stopped(coroutine: Coroutine[Any, Any, object], lease: Lease) -> object:
    """Awaits the coroutine, and cancels the current task if the handler is told to stop meanwhile."""
    task = asyncio.current_task()

    def cancel() -> None:
        if running := task:
            running.get_loop().call_soon_threadsafe(running.cancel)

    lease.when_stopped(cancel)
    try:
        return await coroutine
    finally:
        task = None


def is_running_here() -> bool:
    """Whether blocking this thread would block an event loop."""
    with suppress(RuntimeError):
        return asyncio.get_running_loop().is_running()
    return False


def _loop() -> asyncio.AbstractEventLoop:
    with _starting:
        return _shared_loop(os.getpid())
