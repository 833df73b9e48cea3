/** Output, logs and waits of Python handlers, beyond the scenarios in ../clients. */

import { describe, expect, it } from "vitest";
import type { Queue } from "../../../src/index.ts";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT, "httpx==0.29.0", "requests==2.34.2");

async function chunksOf(queue: Queue, id: string): Promise<unknown[]> {
  const chunks: unknown[] = [];
  for await (const event of queue.watch(id)) if (event.type === "output") chunks.push(event.data);
  return chunks;
}

describe.concurrent("output and logs", () => {
  it.for(["def", "async def"])("do not hold up a `%s` handler while the server hangs", async (kind, context) => {
    const { proxy, queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 0, { attempts: 1 });
    const worker = start(
      `
${kind} write(job):
    say("started")
    input()
    for count in range(600):
        job.output(count)
        job.log(count)
    say("written")
Worker("models", write, lease=600).run()`,
      "?commandTimeout=600000",
    );
    await worker.untilLines(1);
    const stall = proxy.inject({ does: "stall" });
    worker.proceed();
    await worker.untilLines(2);
    expect(await job.getState()).toBe("active");
    stall.lift();
    expect(await ended(job)).toMatchObject({ state: "completed" });
    const counts = Array.from({ length: 600 }, (_, at) => at);
    expect(await chunksOf(queue, job.id)).toEqual(counts);
    expect(await job.getLogs()).toEqual(counts.map(String));
  });

  it("stores each chunk once although replies are lost and writes refused", async (context) => {
    const { proxy, queue, start } = await openFixture(python, context);
    const to = { script: "OWRITE" } as const;
    proxy.inject({ does: "reply-error", error: "LOADING Valkey is loading the dataset in memory", to, times: 2 });
    const lost = proxy.inject({ does: "lose-reply", to, leaves: "cut", times: 4 });
    const job = await queue.add("write", 0, { attempts: 1 });
    start(`Worker("models", lambda job: [job.output(count) for count in range(1000)] and job.token).run()`);
    expect(await job.result()).toBe(1);
    expect(await chunksOf(queue, job.id)).toEqual(Array.from({ length: 1000 }, (_, at) => at));
    expect(lost.struck).toBe(4);
  });

  it("replaces an earlier attempt's output again if a failover has lost the reset", async (context) => {
    const { server, queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 0, { backoff: 1 });
    const worker = start(`
def write(job):
    job.output(f"attempt {job.attempt}")
    if job.attempt == 1:
        raise ValueError
    input()
Worker("models", write).run()`);
    const key = `emq:{models}:job:${job.id}`;
    await until(async () => String(await server.command("LINDEX", `${key}:output`, "-1")).includes("attempt 2"));
    await server.command("DEL", `${key}:output`);
    await server.command("RPUSH", `${key}:output`, 'b5 h:0\0"old"', 'o10 h:0\0"old"', 'o15 h:0\0"old"');
    await server.command("HSET", `${key}:watch`, "generation", "earlier");
    worker.proceed();
    await ended(job);
    expect(await chunksOf(queue, job.id)).toEqual(["attempt 2"]);
  });

  it("runs a stalled job again, instead of completing it without its last chunks", async (context) => {
    const { server, proxy, queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 0);
    const down = proxy.inject({ does: "reply-error", error: "BUSY running a script", to: { script: "OWRITE" } });
    proxy.inject({ does: "reply-error", error: "BUSY running a script", to: { script: "EXTENDM" } });
    const worker = start(`
def write(job):
    job.output(job.token)
    say("written")
Worker("models", write).run()`);
    await worker.untilLines(1);
    await server.command("HSET", `emq:{models}:job:${job.id}`, "state", "pending");
    await server.command("ZREM", "emq:{models}:active", job.id);
    await server.command("ZADD", "emq:{models}:pending", "0", job.id);
    down.lift();
    expect(await ended(job)).toMatchObject({ state: "completed" });
    expect(await chunksOf(queue, job.id)).toEqual([2]);
  });

  it("keeps the line that a thread logs just before a crash", async (context) => {
    const { queue, start } = await openFixture(python, context);
    const job = await queue.add("crash", 0);
    const worker = start(`
import echomq.job_logs
echomq.job_logs.LINE_WAIT_SECONDS = 120  # On a busy machine, one second may not do.
Worker("models", lambda job: (job.log("loading the model"), os._exit(1))).run()`);
    await worker.closed;
    expect(await job.getLogs()).toEqual(["loading the model"]);
  });

  it("bounds the log lines that wait for the server, warns of the rest, and has room again later", async (context) => {
    const { proxy, queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 20);
    const worker = start(
      `
async def write(job):
    say("started")
    input()
    for _ in range(job.data):
        job.log("x" * 2**20)
    say("written")
Worker("models", write, lease=600).run()`,
      "?commandTimeout=600000",
    );
    await worker.untilLines(1);
    const stall = proxy.inject({ does: "stall" });
    worker.proceed();
    await worker.untilLines(2);
    stall.lift();
    await ended(job);
    expect(await job.getLogs()).toHaveLength(16);
    expect(worker.log.match(/Could not store a log line/g)).toHaveLength(1);

    const later = await queue.add("write", 1);
    worker.proceed();
    await ended(later);
    expect(await later.getLogs()).toHaveLength(1);
  });

  it("drops a line although a logging handler passes the warning on to the job's log", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 0);
    start(`
import logging
class ToJob(logging.Handler):
    def emit(self, record):
        self.job.log(record.getMessage())
async def write(job):
    ToJob.job = job
    logging.getLogger().addHandler(ToJob())
    logging.warning("x" * 2**25)
Worker("models", write).run()`);
    await ended(job);
    expect(await job.getLogs()).toEqual([expect.stringContaining("Could not store a log line")]);
  });

  it("refuses output after the attempt, and from a child process", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    const job = await queue.add("write", 0);
    const worker = start(`
def attempt(write):
    try:
        write("chunk")
    except EchoMQError as error:
        say(error.code)
def write(job):
    if (child := os.fork()) == 0:
        attempt(job.output), attempt(job.log), os._exit(0)
    os.waitpid(child, 0)
    threading.Thread(target=lambda: (input(), attempt(job.output))).start()
Worker("models", write).run()`);
    await ended(job);
    worker.proceed();
    expect(await worker.untilLines(3)).toEqual(["unsupported", "unsupported", "lease_lost"]);
  });
});

describe.concurrent("Snooze and RateLimitError", () => {
  const IMPORTS = "from echomq import RateLimitError, Snooze\n";

  it.for([
    ['"600"', "scheduled"],
    ["600", "pending"],
  ])("after Snooze(%s), new data is %s", async ([wait, state], context) => {
    const { queue, start } = await openFixture(python, context);
    const options = { deduplication: { id: "contact-7", replace: true } };
    const first = await queue.add("push", 1, options);
    start(`${IMPORTS}def push(job):\n    raise Snooze(${wait})\nWorker("models", push).run()`);
    await until(async () => (await first.getState()) === "scheduled");
    await queue.pause();
    const second = await queue.add("push", 2, options);
    expect([await first.getState(), await second.getState()]).toEqual(["absent", state]);
  });

  it("read the waits that Python programs have at hand, and refuse what they would misread", async (context) => {
    const { start } = await openFixture(python, context);
    const forms = {
      "1.5": "1.5",
      "timedelta(minutes=2)": "120",
      "timedelta(days=1, milliseconds=500)": "86400.5",
      "datetime(2001, 1, 1, tzinfo=UTC)": "1",
      '"45"': "45",
      '"0"': "1",
      '"7, 7"': "7",
      '"Thu, 01 Jan 1970 00:00:00 GMT"': "1",
      '"Sat, 01 Mar 2200 00:00:00 GMT"': "86400",
      '"2001-01-01T00:00:00Z"': "1",
      '"2040-01-01T00:00:00"': "invalid_option",
      '""': "30",
      '"-1"': "30",
      '"1,500"': "invalid_option",
      None: "30",
      response: "7",
      "response.headers": "7",
      'httpx.HTTPStatusError("429", request=request, response=response)': "7",
      "requests.HTTPError(response=other)": "8",
      "other.headers": "8",
      'urllib.error.HTTPError("", 429, "", email.message_from_string("Retry-After: 9"), None)': "9",
      'ValueError("no response")': "30",
      "datetime(2040, 1, 1)": "invalid_option",
      '"10m"': "invalid_option",
      'float("nan")': "invalid_option",
      True: "invalid_option",
      '{"minutes": 5}': "invalid_option",
    };
    const program = start(`${IMPORTS}
import email, httpx, pickle, requests, urllib.error
from datetime import UTC, datetime, timedelta
request, response, other = httpx.Request("GET", "/"), httpx.Response(429, headers={"Retry-After": "7"}), requests.Response()
other.status_code, other.headers["Retry-After"] = 429, "8"
for wait in [${Object.keys(forms).join(", ")}]:
    try:
        copy = pickle.loads(pickle.dumps(RateLimitError(wait, scope="lane")))
        assert (copy.scope, copy.seconds) == ("lane", Snooze(wait).seconds)
        say(f"{copy.seconds:g}")
    except EchoMQError as error:
        say(error.code)`);
    await program.closed;
    expect(program.lines, program.log).toEqual(Object.values(forms));
  });

  it("differ for a wait below a second, and for a timestamp", async (context) => {
    const { start } = await openFixture(python, context);
    const program = start(`${IMPORTS}
from datetime import timedelta
for wait in [0, -1, timedelta(milliseconds=500), time.time() + 60, 15 * 86_400, timedelta(days=15)]:
    try:
        snoozed = int(Snooze(wait).seconds)
    except EchoMQError as error:
        snoozed = error.code
    say(f"{int(RateLimitError(wait).seconds)} {snoozed}")`);
    await program.closed;
    const expected = ["1 0", "1 invalid_option", "1 0", "30 invalid_option", "30 1296000", "1296000 1296000"];
    expect(program.lines, program.log).toEqual(expected);
  });

  it("count in a TaskGroup, where the widest wins, unless another task has failed", async (context) => {
    const { server, queue, start, ended } = await openFixture(python, context);
    const mixed = await queue.add("mixed", 0, { attempts: 1 });
    const limited = await queue.add("limited", 0, { attempts: 1 });
    start(`${IMPORTS}
async def throw(error):
    raise error
async def call(job):
    async with asyncio.TaskGroup() as tasks:
        for error in (Snooze(9000), RateLimitError(1), RateLimitError(3600) if job.name == "limited" else ValueError()):
            tasks.create_task(throw(error))
Worker("models", call).run()`);
    expect(await ended(mixed)).toMatchObject({ state: "dead" });
    const endsAt = async () => Number(await server.command("ZSCORE", "emq:{models}:rest", ""));
    await until(async () => (await endsAt()) > 0);
    expect(Math.round(((await endsAt()) - Date.now()) / 600_000)).toBe(6);
    expect(await limited.getState()).toBe("pending");
  });

  it("warn of a job that keeps raising RateLimitError", async (context) => {
    const { queue, start } = await openFixture(python, context);
    const { id } = await queue.add("call", 0);
    const worker = start(`${IMPORTS}
def call(job):
    raise RateLimitError(1)
Worker("models", call).run()`);
    await until(() => worker.log.endsWith("\n"));
    expect(worker.log).toMatch(/has now been put back 5 times\..*echomq cancel/);
    expect(worker.log).toContain(id);
  });
});

describe.concurrent("a returned failure", () => {
  const PROGRAM = `
import httpx, io, requests
from echomq import Snooze
def refused():
    response = requests.Response()
    response.status_code, response.url, response.raw = 503, "https://example.com/?key=secret", io.BytesIO()
    return response
VALUES = {
    "error": lambda: ValueError("Too far"),
    "final": lambda: UnrecoverableError("No such user"),
    "snooze": lambda: Snooze(3600),
    "requests": refused,
    "httpx": lambda: httpx.Response(404, request=httpx.Request("GET", "https://example.com/?key=secret")),
    "redirect": lambda: httpx.Response(303),
    "data": lambda: {"status": 503},
}
`;

  it.for(["def", "async def"])("of a `%s` handler counts as raised", async (kind, context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`${PROGRAM}${kind} handle(job):\n    return VALUES[job.name]()\nWorker("models", handle).run()`);
    const run = async (name: string, attempts = 1) => await ended(await queue.add(name, 0, { attempts }));
    const failed = (message: string) => ({ state: "dead", error: { code: "returned_failure", message } });
    expect(await run("error")).toMatchObject(failed("An error was returned: Too far"));
    expect(await run("requests")).toMatchObject(failed("A response with HTTP status 503 was returned"));
    expect(await run("httpx")).toMatchObject(failed("A response with HTTP status 404 was returned"));
    expect(await run("final", 9)).toMatchObject({ state: "dead", error: { name: "UnrecoverableError" } });
    expect(await run("redirect")).toMatchObject({ state: "completed" });
    expect(await run("data")).toMatchObject({ state: "completed", returnValue: { status: 503 } });
    const snoozed = await queue.add("snooze", 0, { attempts: 1 });
    await until(async () => (await snoozed.getState()) === "scheduled");
  });
});
