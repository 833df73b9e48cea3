"""Runs async handlers. They share one event loop, because an async client only works on the loop that first used it."""

import asyncio
import logging
import os
import threading
from collections.abc import Coroutine
from concurrent.futures import Future
from functools import cache
from typing import Any

_starting = threading.Lock()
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


def run(coroutine: Coroutine[Any, Any, object], stop: Future[None]) -> object:
    """Blocks until the coroutine has ended, including its cleanup. It is cancelled when `stop` is done."""
    with _starting:
        loop = _shared_loop(os.getpid())
    ended = threading.Event()
    results: list[object] = []
    errors: list[BaseException] = []

    async def supervise() -> None:
        if task := asyncio.current_task():
            stop.add_done_callback(lambda _: loop.call_soon_threadsafe(task.cancel))
        try:
            results.append(await coroutine)
        except BaseException as error:
            errors.append(error)
        ended.set()

    asyncio.run_coroutine_threadsafe(supervise(), loop)
    ended.wait()
    if errors:
        raise errors.pop()
    return results.pop()
