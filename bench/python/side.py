"""Adds empty jobs one at a time, and then runs them at concurrency 10. Usage: side.py LIBRARY URL JOBS PARSER.

It prints a line after its first add, and jobs per second after each phase. Each time, it waits for a line of input.
"""

import asyncio
import importlib.util
import itertools
import os
import sys
import threading
import time
from collections.abc import Awaitable, Callable

LIBRARY, URL, JOBS, PARSER = sys.argv[1], sys.argv[2], int(sys.argv[3]), sys.argv[4]
DATA = {"to": "someone@example.com", "order": 4711}
CONCURRENCY = 10

started = itertools.count()
first_started_at = 0.0


def report(figure: float) -> None:
    print(figure, flush=True)
    if not sys.stdin.readline():
        os._exit(0)


def time_adds(add: Callable[[], object]) -> None:
    add()
    report(0)
    begun_at = time.perf_counter()
    for _ in range(JOBS):
        add()
    report(JOBS / (time.perf_counter() - begun_at))


async def time_async_adds(add: Callable[[], Awaitable[object]]) -> None:
    await add()
    report(0)
    begun_at = time.perf_counter()
    for _ in range(JOBS):
        await add()
    report(JOBS / (time.perf_counter() - begun_at))


def handle(*_: object) -> None:
    """The time runs from the first job's start to the last one's, which leaves out the worker's start-up."""
    global first_started_at
    if (number := next(started)) == 0:
        first_started_at = time.perf_counter()
    elif number == JOBS:
        report(JOBS / (time.perf_counter() - first_started_at))


async def handle_async(*_: object) -> None:
    handle()


def echomq() -> None:
    from echomq import Queue, Worker

    queue = Queue("mail", URL)
    time_adds(lambda: queue.add("send", DATA))
    Worker("mail", handle, URL, concurrency=CONCURRENCY).run()


def echomq_async() -> None:
    from echomq import AsyncQueue, Worker

    queue = AsyncQueue("mail", URL)
    asyncio.run(time_async_adds(lambda: queue.add("send", DATA)))
    Worker("mail", handle_async, URL, concurrency=CONCURRENCY).run()


def dramatiq() -> None:
    import dramatiq
    from dramatiq.brokers.redis import RedisBroker

    broker = RedisBroker(url=URL)
    actor = dramatiq.actor(handle, broker=broker)
    time_adds(lambda: actor.send(DATA))
    dramatiq.Worker(broker, worker_threads=CONCURRENCY).start()
    threading.Event().wait()


async def bullmq() -> None:
    from bullmq import Queue, Worker

    queue = Queue("mail", {"connection": URL})
    await time_async_adds(lambda: queue.add("send", DATA, {"removeOnComplete": True}))
    Worker("mail", handle_async, {"connection": URL, "concurrency": CONCURRENCY})
    await asyncio.Future()


async def arq() -> None:
    from arq import Worker, create_pool
    from arq.connections import RedisSettings

    pool = await create_pool(RedisSettings.from_dsn(URL))
    await time_async_adds(lambda: pool.enqueue_job("handle_async", DATA))
    await Worker([handle_async], redis_pool=pool, max_jobs=CONCURRENCY, keep_result=0, poll_delay=0.01).main()


if any(map(importlib.util.find_spec, ("hiredis", "libvalkey"))) != (PARSER == "c"):
    sys.exit(f"The environment of {LIBRARY} has the wrong parser")
if asyncio.iscoroutine(run := globals()[LIBRARY]()):
    asyncio.run(run)
