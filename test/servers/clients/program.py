"""The Python client's test program. README.md describes its commands and handlers."""

import asyncio
import datetime
import importlib
import inspect
import json
import os
import signal
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from valkey import Valkey, ValkeyError

from echomq import AsyncQueue, EchoMQError, Job, Queue, RateLimitError, Snooze, UnrecoverableError, Worker


def print_line(line: str) -> None:
    """Writes it in one piece, because handlers run in parallel."""
    os.write(1, f"{line}\n".encode())


def wait_for(job: Job) -> None:
    while "waitFor" in job.data and not os.path.exists(job.data["waitFor"]):
        if job.stopped.wait(0.01):
            raise InterruptedError("stopped")


def cycle() -> object:
    items: list[object] = []
    items.append(items)
    return items


VALUES: dict[str, Callable[[], object]] = {
    "cycle": cycle,
    "nan": lambda: [0.5, float("nan")],
    "large": lambda: "x" * (17 * 2**20),
    "date": lambda: datetime.datetime.fromtimestamp(0, datetime.UTC),
    "series": lambda: importlib.import_module("pandas").Series({"a": 1, "b": 2}),
    "datetime64": lambda: importlib.import_module("numpy").datetime64(10**9, "ns"),
    "datetime64[s]": lambda: importlib.import_module("numpy").datetime64(1, "s"),
}


def echo(job: Job) -> object:
    return job.data


def run(job: Job) -> int:
    wait_for(job)
    if job.attempt <= job.data.get("failures", 0):
        raise ConnectionError("down")
    return job.attempt


def wait(job: Job) -> int:
    wait_for(job)
    if job.token > 1:
        return job.attempt
    until = datetime.datetime.fromisoformat(job.data["until"]) if "until" in job.data else None
    asked = job.data.get("headers") or job.data.get("text") or until or job.data["ms"] / 1000
    raise RateLimitError(asked, scope=job.data["scope"]) if "scope" in job.data else Snooze(asked)


def write(job: Job) -> int:
    for chunks in job.data.get("output", [])[job.attempt - 1 : job.attempt]:
        for chunk in chunks:
            job.output(chunk)
    for line in job.data.get("log", []):
        job.log(line)
    attempt = run(job)
    for chunk in job.data.get("lastOutput", []):
        job.output(chunk)
    return attempt


def flood(job: Job) -> str | None:
    for _ in range(job.data["count"]):
        job.output("x" * job.data["size"])
    try:
        job.output(VALUES[job.data["value"]]() if "value" in job.data else None)
    except EchoMQError as error:
        return error.code
    return None


def reject(job: Job) -> None:
    raise UnrecoverableError("declined")


def crash(job: Job) -> None:
    wait_for(job)
    os.kill(os.getpid(), signal.SIGKILL)


def value(job: Job) -> object:
    return VALUES[job.data]()


def add(job: Job) -> None:
    if job.data.get("hasNoStore"):
        os.environ.pop("ECHOMQ_URL", None)
    try:
        with Queue("mail", job.data.get("url")) as queue:
            queue.add("welcome", 0, delay=job.data.get("delay", 0) / 1000)
    except Exception as cause:
        if "wrap" not in job.data:
            raise
        raise {"error": RuntimeError, "unrecoverable": UnrecoverableError}[job.data["wrap"]]("no mail") from cause


def cache(job: Job) -> None:
    with Valkey.from_url(job.data["url"]) as client:
        client.set("key", "value")


def group(job: Job) -> None:
    raise ExceptionGroup("both failed", [ValueError("first"), ValueError("second")])


class UnprintableError(Exception):
    def __str__(self) -> str:
        raise ValueError("no text")


def unprintable(job: Job) -> None:
    raise UnprintableError


def compute(job: Job) -> None:
    while not os.path.exists(job.data["waitFor"]):
        for _ in range(20_000):
            sum(range(100))


async def tidy(job: Job) -> None:
    try:
        await asyncio.sleep(3600)
    finally:
        await asyncio.sleep(0.05)
        print_line(f"cleaned {job.id}")


def finish(job: Job) -> str:
    job.stopped.wait()
    return "finished"


def hang(job: Job) -> None:
    time.sleep(3600)


def announced(handler: Callable[[Job], Any]) -> Callable[[Job], object]:
    def plain(job: Job) -> object:
        print_line(f"started {job.id}")
        return handler(job)

    async def asynchronous(job: Job) -> object:
        print_line(f"started {job.id}")
        if inspect.iscoroutinefunction(handler):
            return await handler(job)
        if handler in (add, cache, write):
            return await asyncio.to_thread(handler, job)
        while isinstance(job.data, dict) and "waitFor" in job.data and not os.path.exists(job.data["waitFor"]):
            await asyncio.sleep(0.01)
        return handler(job)

    # With the variable HANDLERS=async, every handler that is not about threads becomes a coroutine.
    is_converted = os.environ.get("HANDLERS") == "async" and handler not in (compute, finish, hang)
    return asynchronous if is_converted or inspect.iscoroutinefunction(handler) else plain


def in_python(options: dict[str, Any]) -> dict[str, Any]:
    """Converts options from the names and milliseconds of Node.js."""
    if isinstance(backoff := options.get("backoff"), dict):
        options = options | {"backoff": backoff["delay"], "backoffType": backoff["type"]}
    if "deduplication" in options:
        options = options | {"deduplication": in_python(options["deduplication"])}
    if isinstance(ttl := options.get("ttl"), str):
        options = options | {"ttl": int(ttl.removesuffix("ms"))}
    durations = ("backoff", "delay", "keepResult", "lease", "shutdownTimeout", "timeout", "ttl")
    return {
        "".join(f"_{letter.lower()}" if letter.isupper() else letter for letter in name): (
            setting / 1000 if name in durations else setting
        )
        for name, setting in options.items()
    }


def work(name: str, options: dict[str, Any]) -> None:
    handlers = [echo, run, wait, write, flood, reject, crash, value, add, cache, group, unprintable, compute, tidy]
    handlers += [finish, hang]
    Worker(name, {handler.__name__: announced(handler) for handler in handlers}, **in_python(options)).run()


async def add_all(queue: Queue | AsyncQueue, count: int) -> list[str]:
    """Makes the adds at once, and returns the IDs of those that succeed."""
    with ThreadPoolExecutor(count) as threads:
        adds = [
            queue.add("echo", 0)
            if isinstance(queue, AsyncQueue)
            else asyncio.wrap_future(threads.submit(queue.add, "echo", 0))
            for _ in range(count)
        ]
        return [each for each in await asyncio.gather(*adds, return_exceptions=True) if isinstance(each, str)]


def call(name: str, calls: list[list[Any]]) -> None:
    """With the variable PRODUCER=async, each call goes through one `AsyncQueue`, on an event loop of its own."""
    queue = AsyncQueue(name) if os.environ.get("PRODUCER") == "async" else Queue(name)

    def invoke(method: str, *args: object, **options: object) -> object:
        match method, args:
            case "addAll", [int(count)]:
                return asyncio.run(add_all(queue, count))
            case "waitFor", [str(path)]:
                while not os.path.exists(path):
                    time.sleep(0.01)
                return None
        reply = getattr(queue, method)(*args, **options)
        return asyncio.run(reply) if isinstance(queue, AsyncQueue) else reply

    for method, *args in calls:
        options = in_python(args.pop()) if method in ("add", "addAndWait") or len(args) == 4 else {}
        try:
            print_line(json.dumps(invoke(method.replace("AndWait", "_and_wait"), *args, **options)))
        except EchoMQError as error:
            mark = {"cancelled": True} if " was cancelled: " in str(error) else {}
            print_line(json.dumps({"error": error.code, **mark}))
    invoke("close")


def produce(name: str, options: dict[str, Any]) -> None:
    with Queue(name) as queue:
        for _ in range(options["count"]):
            if os.path.exists(options["until"]):
                return
            try:
                print_line(queue.add("echo", 0, remove_on_complete=False))
            except ValkeyError as error:
                print_line(f"failed {error}")
            time.sleep(0.005)


if __name__ == "__main__":
    command, queue_name, argument = sys.argv[1:]
    try:
        {"work": work, "call": call, "produce": produce}[command](queue_name, json.loads(argument))
    except EchoMQError as refusal:
        print(refusal, file=sys.stderr)
        print_line(json.dumps({"error": refusal.code}))
