"""Runs async handlers. They share one event loop, because an async client only works on the loop that first used it."""

import asyncio
import os
import threading
from collections.abc import Coroutine
from concurrent.futures import Future
from functools import cache
from typing import Any

_starting = threading.Lock()


@cache
def _shared_loop(pid: int) -> asyncio.AbstractEventLoop:
    """Cached by process, because the loop's thread does not survive a fork."""
    loop = asyncio.new_event_loop()
    threading.Thread(target=loop.run_forever, daemon=True).start()
    return loop


def run(coroutine: Coroutine[Any, Any, object], stop: Future[None]) -> object:
    """Blocks until the coroutine has ended, including its cleanup. It is cancelled when `stop` is done."""
    with _starting:
        loop = _shared_loop(os.getpid())
    outcome: Future[object] = Future()

    async def supervise() -> None:
        if task := asyncio.current_task():
            stop.add_done_callback(lambda _: loop.call_soon_threadsafe(task.cancel))
        try:
            outcome.set_result(await coroutine)
        except BaseException as error:  # Includes sys.exit(), which would end the loop.
            outcome.set_exception(error)

    asyncio.run_coroutine_threadsafe(supervise(), loop)
    return outcome.result()
