"""The Python side of the tests: `peer.py work QUEUE OPTIONS`, or `peer.py call QUEUE CALLS`, with JSON arguments."""

import asyncio
import json
import multiprocessing
import sys
import time
from array import array
from typing import Any

from echomq import EchoMQError, Job, Queue, UnrecoverableError, Worker

LOOPS: set[asyncio.AbstractEventLoop] = set()


async def echo(job: Job) -> object:
    return {"data": job.data, "lane": job.lane}


async def loops(job: Job) -> int:
    LOOPS.add(asyncio.get_running_loop())
    return len(LOOPS)


async def hangs(job: Job) -> None:
    await asyncio.Event().wait()


async def exits(job: Job) -> None:
    sys.exit(3)


def vector(job: Job) -> object:
    return array("d", job.data)


def flaky(job: Job) -> int:
    if job.attempt < job.data:
        raise ValueError(f"attempt {job.attempt}")
    return job.attempt


def fatal(job: Job) -> None:
    raise UnrecoverableError(f"attempt {job.attempt}")


def hold(job: Job) -> int:
    """On the first claim, runs until the test writes a line."""
    job.progress("started")
    if job.token == 1:
        sys.stdin.readline()
    return job.token


def stoppable(job: Job) -> int:
    """On the first claim, runs until it is told to stop."""
    job.progress("started")
    if job.token == 1:
        job.stopped.wait()
    return job.token


def reports(job: Job) -> int:
    """On the first claim, makes its calls after the test writes a line, and prints their error codes."""
    if hold(job) == 1:
        for method, args in (("child_results", []), ("progress", [1])):
            print(call(job, method, args, {}), flush=True)
    return job.token


def fail_in_child() -> None:
    raise EchoMQError("invalid_option", "from the child")


def forks(job: Job) -> object:
    """Returns the exit code of a child that is terminated at once, and the error code of one that raises."""
    context: Any = multiprocessing.get_context(job.data)
    child = context.Process(target=time.sleep, args=[30])
    child.start()
    child.terminate()
    child.join()
    with context.Pool(1) as pool:
        return [child.exitcode, call(pool, "apply", [fail_in_child], {})]


def total(job: Job) -> object:
    return sum(job.child_results().values())


def call(target: object, method: str, args: list[Any], options: dict[str, Any]) -> object:
    try:
        return getattr(target, method)(*args, **options)
    except EchoMQError as error:
        return error.code


mode, name, argument = sys.argv[1:]
if mode == "work":
    handlers = (echo, loops, hangs, exits, vector, flaky, fatal, hold, stoppable, reports, forks, total)
    Worker(name, {handler.__name__: handler for handler in handlers}, **json.loads(argument)).run()
else:
    with Queue(name) as producer:
        print(json.dumps([call(producer, *each) for each in json.loads(argument)]))
