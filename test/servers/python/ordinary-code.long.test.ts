/** What ordinary Python code does to a worker. The rules that every client shares are tested in ../clients. */

import { describe, expect, it } from "vitest";
import optionsSpec from "../../../spec/options.json" with { type: "json" };
import { parseJobError } from "../../../src/features/job/job-error.ts";
import { Queue } from "../../../src/index.ts";
import type { SeenCommand } from "../../support/server/fault-proxy.ts";
import { until } from "../../support/until.ts";
import { CLIENT, openFixture, run, usePython } from "./python-fixture.ts";

const python = usePython(CLIENT, "django");
const ONCE = { attempts: 1 };

describe.concurrent("a handler's exception", () => {
  it("fails only its own job if it is sys.exit() in a task or a callback", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    const worker = start(`
async def leave():
    sys.exit("bad arguments")
async def gather(job):
    await asyncio.gather(leave())
async def group(job):
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(leave())
async def callback(job):
    asyncio.get_running_loop().call_soon(sys.exit)
    await asyncio.sleep(0)
    await asyncio.sleep(0)
Worker("models", {"gather": gather, "group": group, "callback": callback}).run()`);
    const jobs = await queue.addBulk(["gather", "group", "callback"].map((name) => ({ name, data: 0, opts: ONCE })));
    const exited = { state: "dead", lastError: expect.stringContaining("SystemExit: bad arguments") };
    expect(await Promise.all(jobs.map(ended))).toMatchObject([exited, exited, { state: "completed" }]);
    await until(() => worker.log.split("raised SystemExit").length === 4);
  });

  it("fails only its own job if it is KeyboardInterrupt in a task", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
async def interrupt():
    raise KeyboardInterrupt("aborted")
async def ask(job):
    if job.data:
        await asyncio.create_task(interrupt())
Worker("models", ask).run()`);
    const jobs = await queue.addBulk([true, false].map((data) => ({ name: "ask", data, opts: ONCE })));
    const interrupted = { state: "dead", lastError: expect.stringContaining("KeyboardInterrupt: aborted") };
    expect(await Promise.all(jobs.map(ended))).toMatchObject([interrupted, { state: "completed" }]);
  });

  it.for([
    ["its text cannot be read", "def __str__(self): sys.exit()"],
    ["it looks every attribute up in a dictionary", "def __getattr__(self, name): return {}[name]"],
    ["it is falsy", "def __len__(self): return 0"],
  ])("is reported although %s", async ([, method], context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
class ApiError(Exception):
    ${method}
def plain(job):
    raise ApiError
async def coroutine(job):
    raise ApiError
Worker("models", {"plain": plain, "coroutine": coroutine}, lease=1).run()`);
    const jobs = await queue.addBulk(["plain", "coroutine"].map((name) => ({ name, data: 0, opts: ONCE })));
    const failed = { state: "dead", attempts: 1, lastError: expect.stringMatching(/^ApiError/) };
    expect(await Promise.all(jobs.map(ended))).toMatchObject([failed, failed]);
  });

  it("stores ten long members of a group, and the cause behind them", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
async def check(row):
    raise ValueError(f"row {row} " + "x" * 2000)
async def load(job):
    errors = await asyncio.gather(*map(check, range(12)), return_exceptions=True)
    raise ExceptionGroup("bad rows", errors) from OSError("stale file")
Worker("models", load).run()`);
    const { errors, cause } = parseJobError((await ended(await queue.add("load", 0, ONCE))).lastError);
    expect(errors.map(({ message }) => message.slice(0, 5))).toEqual([...Array(10).keys()].map((row) => `row ${row}`));
    expect(cause).toMatchObject({ name: "OSError", message: "stale file" });
  });

  it("skips the retries if a TaskGroup has wrapped only UnrecoverableError", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
async def fail(is_final):
    raise UnrecoverableError("declined") if is_final else ValueError("down")
async def charge(job):
    async with asyncio.TaskGroup() as tasks:
        for is_final in job.data:
            tasks.create_task(fail(is_final))
Worker("models", charge, backoff=0).run()`);
    const all = await ended(await queue.add("charge", [true, true]));
    const some = await ended(await queue.add("charge", [true, false]));
    expect([all, some].map((job) => [job.attempts, parseJobError(job.lastError).extendsUnrecoverable])).toEqual([
      [1, true],
      [10, undefined],
    ]);
  });

  it("is stored with the error that a with block has replaced, unless it has translated that", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
import contextlib
@contextlib.asynccontextmanager
async def transaction(name):
    try:
        yield
    except Exception:
        if name == "translated":
            raise RuntimeError("rollback failed") from None
        try:
            raise OSError("socket closed")
        except OSError as error:
            raise RuntimeError("rollback failed") from error
async def charge(job):
    if job.name == "handled":
        try:
            raise UnrecoverableError("declined")
        except UnrecoverableError:
            raise RuntimeError("try again")
    async with transaction(job.name):
        raise UnrecoverableError("declined")
Worker("models", charge, backoff=0).run()`);
    const run = async (name: string) => await ended(await queue.add(name, 0, { attempts: 2 }));
    const { attempts, lastError } = await run("closing");
    expect([attempts, parseJobError(String(lastError))]).toMatchObject([
      1,
      {
        name: "SuppressedError",
        extendsUnrecoverable: true,
        errors: [{ message: "declined" }, { message: "rollback failed", cause: { message: "socket closed" } }],
      },
    ]);
    const hidden = { attempts: 2, lastError: expect.not.stringContaining("declined") };
    expect([await run("translated"), await run("handled")]).toMatchObject([hidden, hidden]);
  });

  it("refuses shared lists without writing them out", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
def load(job):
    value = [1]
    for _ in range(40):
        value = [value, {"again": value}]
    Queue("models").add("load", value)
Worker("models", load).run()`);
    expect((await ended(await queue.add("load", 0, ONCE))).lastError).toContain("payload_too_large");
  });

  it("does not keep the handler's variables, and ends no coroutine that has passed it on", async (context) => {
    const { queue, start } = await openFixture(python, context);
    const worker = start(`
import gc, weakref
gc.disable()
images, requests, servers = weakref.WeakSet(), asyncio.Queue(), []
class Image: pass
async def fail():
    raise ConnectionError("down")
async def serve():
    while reply := await requests.get():
        try:
            await fail()
        except ConnectionError as error:
            reply.set_exception(error)
async def resize(job):
    say(len(images))
    image = Image()
    images.add(image)
    if job.data == "direct":
        await fail()
    if job.data == "batcher":
        servers[:] = servers or [asyncio.create_task(serve())]
        task = asyncio.Future()
        requests.put_nowait(task)
    else:
        task = asyncio.create_task(fail())
    try:
        await task
    except ConnectionError as error:
        raise ValueError("no image") from error
Worker("models", resize).run()`);
    const kinds = ["direct", "task", "batcher", "batcher", "direct"];
    await queue.addBulk(kinds.map((data) => ({ name: "resize", data, opts: ONCE })));
    expect(await worker.untilLines(5)).toEqual(["0", "0", "0", "0", "0"]);
  });
});

describe.concurrent("a worker", () => {
  it("fails a job whose handler returns its work unstarted, but not one with a lazy result", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    start(`
async def no_await(job):
    return asyncio.sleep(0)
async def no_await_of_future(job):
    return asyncio.gather(asyncio.sleep(0))
def generator(job):
    yield
async def async_generator(job):
    yield
def lazy_result(job):
    return (row for row in [1])
Worker("models", lambda job: globals()[job.name](job)).run()`);
    const names = ["no_await", "no_await_of_future", "generator", "async_generator", "lazy_result"];
    const jobs = await queue.addBulk(names.map((name) => ({ name, data: 0, opts: ONCE })));
    const failed = { state: "dead", lastError: expect.stringContaining("The handler returned a") };
    expect(await Promise.all(jobs.map(ended))).toMatchObject([failed, failed, failed, failed, { state: "completed" }]);
  });

  it("closes the Django connections of each job's thread", async (context) => {
    const { queue, start } = await openFixture(python, context);
    const worker = start(`
import sqlite3, django
from django.conf import settings
opened = set()
class Counted(sqlite3.Connection):
    def __init__(self, database, **options):
        super().__init__(":memory:", **options)
        opened.add(self)
    def close(self):
        opened.discard(self)
database = {"ENGINE": "django.db.backends.sqlite3", "NAME": "app", "OPTIONS": {"factory": Counted}}
settings.configure(DATABASES={"default": database})
from django.db import connection
def bill(job):
    connection.cursor().execute("select 1")
    say(len(opened))
    assert job.data
Worker("models", bill).run()`);
    await queue.addBulk([true, false, true].map((data) => ({ name: "bill", data, opts: ONCE })));
    expect(await worker.untilLines(3)).toEqual(["1", "1", "1"]);
  });

  it("logs a thread that ignores its timeout, and runs the job's retry in another slot", async (context) => {
    const { queue, start, ended } = await openFixture(python, context);
    const worker = start(`
def fetch(job):
    if job.attempt == 1:
        time.sleep(3600)
    raise UnrecoverableError("ran again")
Worker("models", fetch, concurrency=2, backoff=0).run()`);
    const job = await queue.add("fetch", 0, { timeout: "1s" });
    expect(await ended(job)).toMatchObject({ attempts: 2, lastError: expect.stringContaining("ran again") });
    await until(() => worker.log.includes("slots are held"));
    expect(worker.log).toMatch(new RegExp(`1 of 2 slots are held by handlers that were told to stop.*${job.id}`));
  });

  it("keeps its new claim of a job whose earlier lease it has lost", async (context) => {
    const { server, queue, start, ended } = await openFixture(python, context);
    const worker = start(`
import echomq.renewal
renew, may_renew = echomq.renewal.Renewal.renew, threading.Event()
def renew_late(renewal):
    if may_renew.is_set():
        renew(renewal)
        say("renewed")
echomq.renewal.Renewal.renew = renew_late
def hold(job):
    say("started")
    if job.token == 1:
        time.sleep(3600)
    may_renew.set()
    input()
Worker("models", hold, concurrency=2).run()`);
    const job = await queue.add("hold", 0);
    await worker.untilLines(1);
    await server.command("ZADD", "emq:{models}:active", "XX", "1", job.id);
    await worker.untilLines(3);
    worker.proceed();
    expect(await ended(job)).toMatchObject({ state: "completed", attempts: 2 });
  });

  it("renews leases while its loop is held up", async (context) => {
    const { server, proxy, queue, start } = await openFixture(python, context);
    const worker = start(
      `Worker("models", lambda job: (say(), input()), concurrency=2, lease=600).run()`,
      "?commandTimeout=600000",
    );
    const job = await queue.add("hold", 0);
    await worker.untilLines(1);
    const fault = proxy.inject({ does: "lose-reply", to: { name: "BLPOP" }, leaves: "silence" });
    await until(() => fault.struck > 0);
    const leaseEnd = async () => Number(await server.command("ZSCORE", "emq:{models}:active", job.id));
    const before = await leaseEnd();
    await until(async () => (await leaseEnd()) > before);
    expect(fault.struck).toBe(1);
  });

  it("requeues all its jobs with one call at the shutdown deadline, while its loop is held up", async (context) => {
    const { proxy, queue, start } = await openFixture(python, context);
    await queue.addBulk(Array.from({ length: 30 }, () => ({ name: "hang", data: 0 })));
    const source = `Worker("models", lambda job: (say(), time.sleep(3600)), concurrency=30, shutdown_timeout=0).run()`;
    const worker = start(source, "?commandTimeout=600000");
    await worker.untilLines(30);
    const isDeregistration = ({ parts }: SeenCommand) => parts.join(" ").includes("w 1 1000 0 ");
    proxy.inject({ does: "lose-reply", to: { when: isDeregistration }, leaves: "silence" });
    const requeues = [];
    const count = ({ parts }: SeenCommand) => parts.includes("b") && requeues.push(parts[parts.indexOf("b") + 1]) < 0;
    proxy.inject({ does: "reply-error", error: "ERR", to: { when: count } });
    worker.child.kill("SIGTERM");
    await until(() => worker.log.includes("30 jobs had not finished"));
    expect([await queue.getJobCounts("pending"), requeues]).toEqual([{ pending: 30 }, ["30"]]);
  });

  it("logs each death with its error", async (context) => {
    const { queue, start } = await openFixture(python, context);
    const worker = start(`
def fail(job):
    raise (UnrecoverableError if job.data else ValueError)("bad")
Worker("models", fail, backoff=0).run()`);
    const deathLine = async (data: boolean) => {
      const { id } = await queue.add("fail", data);
      await until(() => new RegExp(`${id} is dead.*\n`).test(worker.log));
      return new RegExp(`${id} is (.*)`).exec(worker.log)[1];
    };
    expect(await deathLine(false)).toBe("dead (failed): 'ValueError: bad'");
    expect(await deathLine(true)).toBe("dead (failed): 'UnrecoverableError: bad'");
  });

  it("quotes a failing job's last error when a wait for it times out", async (context) => {
    const { queue, start } = await openFixture(python, context);
    start(`
def fail(job):
    raise ValueError("font is missing")
Worker("models", fail).run()`);
    const { id } = await queue.add("render", {});
    await until(async () => (await queue.getJob(id))?.lastError !== undefined);
    const caller = start(`
import asyncio
from echomq import AsyncQueue
async def wait_on_loop(job_id, wait):
    async with AsyncQueue("models") as queue:
        await queue.result(job_id, wait=wait)
for result in (Queue("models").result, lambda job_id, wait: asyncio.run(wait_on_loop(job_id, wait))):
    try:
        result("${id}", wait=0.01)
    except EchoMQError as error:
        say(f"{error.code}: {error}".splitlines()[0])`);
    await caller.closed;
    const message = `Job ${id} did not finish within 0.01 seconds. Its last error: ValueError: font is missing`;
    expect(caller.lines).toEqual(Array(2).fill(`result_timeout: ${message}`));
  });

  it("rejects invalid retry options", async (context) => {
    const { start } = await openFixture(python, context);
    const program = start(`
for options in ({"attempts": 0}, {"attempts": "3"}, {"backoff": -1}, {"backoff_type": "linear"}):
    try:
        Worker("models", print, **options)
    except EchoMQError as error:
        say(error.code)`);
    await program.closed;
    expect(program.lines).toEqual(Array(4).fill("invalid_option"));
  });

  it("computes the retries of the test vectors", async () => {
    const source = `
import json, random, sys
from echomq.claim import read_claims
from echomq.failures import Failures, Retry
def delays(opts):
    for token in range(1, 100):
        [claim] = read_claims([b"JOB", token, b"", b"", opts.encode(), b"", b"", b""], [])
        if not isinstance(outcome := Failures(None, claim, {}).after("Error", False), Retry):
            return
        yield outcome.delay_ms
jittered = list(delays(sys.argv[1]))
random.random = lambda: 0
print(json.dumps([jittered, *(list(delays(opts)) for opts in sys.argv[2:])]))`;
    const { retries } = optionsSpec.vectors;
    const jittered = '{"attempts":50,"backoff":{"type":"fixed","delay":1000,"jitter":0.25}}';
    const { stdout } = await run(python, ["-c", source, jittered, ...retries.map(({ opts }) => opts)]);
    const [random, ...exact] = JSON.parse(stdout) as number[][];
    expect(exact).toEqual(retries.map(({ delaysMs }) => delaysMs));
    expect(random.filter((ms) => ms < 750 || ms > 1000)).toEqual([]);
    expect(new Set(random).size).toBeGreaterThan(1);
  });

  it("takes turns with another worker of its process to run a job that is one crash from the limit", async (context) => {
    const { server, options, queue, closing, start, ended } = await openFixture(python, context);
    const other = closing(new Queue("other", options));
    for (const each of [queue, other]) {
      const { id } = await each.add("suspect", 0, { removeOnComplete: false });
      await server.command("HSET", `emq:{${each.name}}:job:${id}`, "attempts", "2", "stalled", "2");
    }
    const worker = start(`
def suspect(job):
    say("started")
    input()
    say("ended")
threading.Thread(target=Worker("other", suspect).run).start()
Worker("models", suspect).run()`);
    await worker.untilLines(1);
    await until(async () => (await queue.getJobs("active")).length + (await other.getJobs("active")).length === 2);
    const [job] = await queue.getJobs("active");
    // Each has had a further round of its loop once both leases have been renewed.
    for (const { name } of [queue, other]) {
      const leases = async () =>
        String(await server.command("ZRANGE", `emq:{${name}}:active`, "0", "-1", "WITHSCORES"));
      const before = await leases();
      await until(async () => (await leases()) !== before);
    }
    worker.proceed();
    await worker.untilLines(3);
    worker.proceed();
    expect(await worker.untilLines(4)).toEqual(["started", "ended", "started", "ended"]);
    expect(await ended(job)).toMatchObject({ state: "completed" });
  });

  it("gives those turns in order, and claims other jobs after waiting 30 s for one", async (context) => {
    const { start } = await openFixture(python, context);
    const program = start(`
from echomq.lease import Lease
from echomq.suspects import Suspects
now = 0
time.monotonic = lambda: now
class Suspect:
    def __init__(self, name):
        self.name, self.lease, self.run_seconds = name, Lease(name), 0
def worker(*names):
    suspects = Suspects()
    suspects.waiting = [Suspect(name) for name in names]
    return suspects
def poll(*workers):
    for each in workers:
        if suspect := each.next(each.waiting):
            each.note_start(suspect)
            say(suspect.name)
            started.append(suspect)
imports, reports, mail, started = worker("import 1", "import 2"), worker("report"), worker("mail"), []
poll(imports, reports, mail)
started[0].lease.has_ended, now = True, 20
poll(imports, reports, mail)
say("mail is held up", mail.blocks_claims)
now = 30
say("mail is held up", mail.blocks_claims)
now = 50
poll(imports, mail)`);
    await program.closed;
    expect(program.lines).toEqual(["import 1", "report", "mail is held up True", "mail is held up False", "mail"]);
  });
});

it("cancels nothing for an empty ID, as from a blank database column", async (context) => {
  const { start } = await openFixture(python, context);
  expect(await start(`say(Queue("models").cancel(""))`).untilLines(1)).toEqual(["gone"]);
});
