/** When a worker starts, reuses and ends its sandboxes, and what becomes of a job whose sandbox fails. */

import { availableParallelism } from "node:os";
import { pathToFileURL } from "node:url";
import { describe, expect, it, vi } from "vitest";
import { snooze } from "../../../../src/features/retry/control-error.ts";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import { nodePorts } from "../../../../src/runtime/platform/node-ports.ts";
import { SandboxHost } from "../../../../src/runtime/sandbox/sandbox-host.ts";
import { hang } from "../../features/worker/watched-worker.ts";
import { MODULE, pretendRuntime, sandboxedWorker, simulatedPlatform } from "./simulated-sandboxes.ts";

const pause = (ms: number) => new Promise<void>((resolve) => nodePorts().clock.after(ms, resolve));

const HANDLERS: Record<string, Handler> = {
  quick: (job) => job.data,
  slow: (job) => pause(job.data as number),
  hangs: hang,
  obeys: (_, { signal }) =>
    new Promise((_resolve, reject) => signal.addEventListener("abort", () => reject(signal.reason as Error))),
  /** Hangs in its first run only. */
  recovers: (job) => (job.token === 1 ? hang() : job.attempt),
};

const setup = (options: Parameters<typeof sandboxedWorker>[1] = {}) => sandboxedWorker(HANDLERS, options);

describe("the number of sandboxes", () => {
  it("stays at one while jobs come one at a time", async () => {
    const { add, results, children, first, world, logger } = await setup({
      concurrency: 5,
      sandbox: { startTimeout: 100, idleTimeout: 100 },
    });
    for (const data of [1, 2, 3]) await add("quick", data);
    await world.advance(500);
    expect([results, children.length, first.connected]).toEqual([[1, 2, 3], 1, true]);
    expect([...logger.messages("warn"), ...logger.messages("error")]).toEqual([]);
  });

  it("grows to the concurrency, with one job in each", async () => {
    const { world, queue, children, events } = await setup({ concurrency: 3 });
    await queue.addBulk([1, 2, 3, 4].map(() => ({ name: "slow", data: 100 })));
    await world.advance(99);
    expect(children.map(({ runCount }) => runCount)).toEqual([1, 1, 1]);
    await world.advance(101);
    expect([children.length, events]).toEqual([3, Array(4).fill("completed")]);
  });

  it.each([
    ["waiting jobs", 1, 1],
    ["cores", availableParallelism() + 1, availableParallelism()],
  ])("that load at once is limited by the %s", async (_, waiting, loading) => {
    const { add, deployed, children } = await setup({ concurrency: waiting + 5 });
    deployed.module = "hangs";
    for (let count = 0; count <= waiting; count++) await add("hangs");
    expect(children).toHaveLength(1 + loading);
  });

  it.each([
    [50, 150],
    [1900, 2000],
    [1901, 3000],
  ])("falls to one with an idleTimeout of %i ms, at the check after %i ms", async (idleTimeout, endsAt) => {
    const { add, world, liveCount, children } = await setup({ concurrency: 3, sandbox: { idleTimeout } });
    for (let count = 0; count < 3; count++) await add("slow", 100);
    await world.advance(endsAt - 1);
    expect(liveCount()).toBe(3);
    await world.advance(1);
    expect(children.map(({ connected }) => connected)).toEqual([false, false, true]);
    expect(children.map(({ killedBy }) => killedBy)).toEqual([undefined, undefined, undefined]);
  });

  it("falls under a light load, because the sandbox that finished last gets each job", async () => {
    const { add, world, children } = await setup({ concurrency: 3, sandbox: { idleTimeout: 500 } });
    for (const ms of [10, 30, 20]) await add("slow", ms);
    for (let count = 0; count < 4; count++) {
      await world.advance(300);
      await add("quick");
    }
    expect(children.map(({ connected, runCount }) => [connected, runCount])).toEqual([
      [false, 1],
      [true, 5],
      [false, 1],
    ]);
  });

  it.each([
    ["busy ones as they finish", 50, 50],
    ["idle ones within a second", 100, 900],
  ])("follows a lower concurrency: %s", async (_, beforeMs, afterMs) => {
    const { add, world, worker, liveCount, events } = await setup({ concurrency: 3 });
    for (let count = 0; count < 3; count++) await add("slow", 100);
    await world.advance(beforeMs);
    worker.concurrency = 2;
    await world.advance(afterMs);
    expect([liveCount(), events.length]).toEqual([2, 3]);
  });

  it("does not grow beyond a lowered concurrency for a job that is already waiting", async () => {
    const { add, world, worker, deployed, children } = await setup({ concurrency: 2 });
    await add("hangs");
    deployed.module = "hangs";
    await add("quick");
    worker.concurrency = 1;
    children[1]!.report({ emq: "loaded", names: undefined });
    await world.settle();
    expect(children.map(({ connected }) => connected)).toEqual([true, false]);
  });
});

describe("a sandbox is replaced", () => {
  it("after recycleAfterJobs", async () => {
    const { add, children, results, logger } = await setup({ sandbox: { recycleAfterJobs: 2 } });
    for (const data of [1, 2, 3, 4, 5]) await add("quick", data);
    expect(children.map(({ runCount, connected, killedBy }) => [runCount, connected, killedBy])).toEqual([
      [2, false, undefined],
      [2, false, undefined],
      [1, true, undefined],
    ]);
    expect([results, logger.messages("warn")]).toEqual([[1, 2, 3, 4, 5], []]);
  });

  it.each([
    [0, 1],
    [1, 2],
  ])("only above recycleAboveMb: %i bytes over it make two jobs use %i", async (excess, count) => {
    const bytes = 64 * 2 ** 20 + excess;
    const usage = { ...process.memoryUsage(), heapUsed: bytes - 1000, external: 1000 };
    Object.assign(vi.spyOn(process, "memoryUsage").mockReturnValue(usage), { rss: () => bytes });
    const { add, children, results } = await setup({ sandbox: { recycleAboveMb: 64 } });
    for (const data of [1, 2]) await add("quick", data);
    expect([results, children.length]).toEqual([[1, 2], count]);
  });

  it("after it exits while idle, which is logged", async () => {
    const { add, first, world, logger, results } = await setup();
    first.exit(3);
    await world.settle();
    await add("quick", 1);
    expect(logger.messages("warn")).toEqual([`Outside a job, a sandbox process of ${MODULE} exited with code 3`]);
    expect(results).toEqual([1]);
  });

  it("after an earlier job's work throws while it is idle", async () => {
    const { add, first, world, logger, results } = await setup();
    await add("quick", 1);
    first.crash(new Error("late"), 1);
    await world.settle();
    await add("quick", 2);
    expect(logger.lines.filter(({ level }) => level !== "debug")).toMatchObject([
      { message: expect.stringContaining("failed: late"), fields: { error: { message: "late" } } },
    ]);
    expect([results, first.killedBy]).toEqual([[1, 2], "SIGKILL"]);
  });
});

describe("a job whose sandbox fails", () => {
  it("uses an attempt if it exits, and runs again in another", async () => {
    const { add, first, world, errors, results } = await setup({ attempts: 2, backoff: 1 });
    await add("recovers");
    first.exit(7);
    await world.advance(1000);
    const details = { module: MODULE, mode: "process" };
    expect(errors).toMatchObject([
      { code: "sandbox_crashed", message: "The sandbox process exited with code 7", details },
    ]);
    expect(results).toEqual([2]);
  });

  it("fails with its own uncaught error, even if a result follows", async () => {
    const { add, first, world, errors, events, logger } = await setup({ sandbox: { mode: "thread" } });
    await add("hangs");
    first.crash(new TypeError("oops"), 1);
    first.report({ emq: "done", isOversized: false, value: 1 });
    await world.settle();
    expect(errors).toMatchObject([{ message: "The sandbox thread failed: oops", cause: { name: "TypeError" } }]);
    expect([events, first.killedBy, logger.messages("error")]).toEqual([["dead"], "terminate", []]);
  });

  it.each([
    [0, ["completed", "completed"]],
    [2, ["completed", "completed"]],
    [3, ["completed", "dead"]],
  ])("by an earlier job's error after %i interruptions gives %j", async (interruptions, expected) => {
    const snoozes: Handler = (job) => {
      if (job.interruptions < interruptions) throw snooze(1);
      return job.interruptions === interruptions ? hang() : undefined;
    };
    const { add, first, world, events } = await sandboxedWorker({ ...HANDLERS, snoozes });
    await add("quick");
    await add("snoozes");
    await world.advance(1000);
    first.crash(new Error("late"), 1);
    await world.advance(1000);
    expect([events, first.connected]).toEqual([expected, false]);
  });

  it("waits 10 s without using an attempt if the module itself has thrown", async () => {
    const { add, first, world, queue, results, errors, children, logger } = await setup();
    const id = await add("recovers");
    first.crash(new Error("no database"), 0);
    await world.advance(9999);
    expect([await queue.getJob(id), children.length]).toMatchObject([{ state: "scheduled" }, 1]);
    expect(logger.messages("error")).toEqual([
      "Could not start a sandbox, so jobs wait without using an attempt. no database",
    ]);
    await world.advance(1001);
    expect([results, errors]).toEqual([[1], []]);
  });

  it("is requeued after startTimeout if its sandbox is blocked, and uses none of its timeout", async () => {
    const { add, first, world, results, errors } = await setup({ sandbox: { startTimeout: 500 } });
    first.isBlocked = true;
    await add("quick", 1, { timeout: 10 });
    await world.advance(499);
    expect([first.connected, results]).toEqual([true, []]);
    await world.advance(1);
    expect(first.killedBy).toBe("SIGKILL");
    await world.advance(500);
    expect([results, errors]).toEqual([[1], []]);
  });

  it("fails without harming the sandbox if its data cannot be cloned", async () => {
    const validate = () => ({ value: { method() {} } });
    const schemas = { slow: { "~standard": { version: 1 as const, vendor: "test", validate } } };
    const { add, errors, results, children } = await setup({ schemas });
    await add("slow");
    await add("quick", 1);
    const message = expect.stringContaining("Cannot send the job's data to a sandbox");
    expect([errors, results, children.length]).toMatchObject([[{ code: "invalid_payload", message }], [1], 1]);
  });
});

describe("a running job", () => {
  it.each([{}, { timeout: 1000 }, { expireIn: 50 }])("with %j may outlast the startTimeout", async (options) => {
    const { add, world, events, first } = await setup({ sandbox: { startTimeout: 100 } });
    await add("slow", 500, options);
    await world.advance(500);
    expect([events, first.connected]).toEqual([["completed"], true]);
  });

  it("keeps its sandbox if it obeys its signal", async () => {
    const { add, world, errors, first } = await setup({ stopGrace: 100 });
    await add("obeys", {}, { timeout: 50 });
    await world.advance(50);
    expect(errors).toMatchObject([{ code: "job_timeout" }]);
    await world.advance(200);
    expect(first.connected).toBe(true);
  });

  it("loses its sandbox after stopGrace if it ignores its signal", async () => {
    const { add, world, errors, first } = await setup({ stopGrace: 100 });
    await add("obeys", {}, { timeout: 10 });
    await world.advance(10);
    await add("hangs", {}, { timeout: 50 });
    await world.advance(149);
    expect(first.connected).toBe(true);
    await world.advance(1);
    expect([errors, first.killedBy]).toMatchObject([[{ code: "job_timeout" }, { code: "job_timeout" }], "SIGKILL"]);
  });

  it("is not disturbed by the messages of the handler's own libraries", async () => {
    const { add, world, events, first } = await setup();
    await add("slow", 10);
    for (const message of [null, "ready", { type: "done" }]) first.emit("message", message);
    await world.advance(10);
    expect([events, first.connected]).toEqual([["completed"], true]);
  });
});

describe("a module that cannot be loaded", () => {
  it.each([
    [new Error("bad import"), "bad import"],
    ["hangs" as const, "The sandbox process exceeded its startTimeout of 200 ms"],
  ])("stops a new worker before it claims a job: %s", async (module, reason) => {
    const parts = await sandboxedWorker(module, { sandbox: { startTimeout: 200 } });
    const id = await parts.add("quick");
    await parts.world.advance(200);
    const error = { code: "invalid_handler", message: `Cannot load the handler module ${MODULE}: ${reason}` };
    await expect(parts.worker.waitUntilReady()).rejects.toMatchObject(error);
    expect([parts.errors, await parts.queue.getJob(id)]).toMatchObject([[error], { state: "pending" }]);
    expect([parts.children.length, parts.liveCount(), parts.logger.messages("error")]).toEqual([1, 0, []]);
  });

  it("leaves the jobs to the existing sandboxes, and is tried again after 10 s", async () => {
    const { add, world, deployed, children, results, logger } = await setup({ concurrency: 3 });
    deployed.module = new Error("mid-deploy");
    await add("slow", 100);
    await add("quick", 1);
    await world.advance(100);
    expect([results, children.length]).toEqual([[undefined, 1], 2]);
    expect(logger.messages("error")).toEqual([expect.stringMatching(/^Could not start a sandbox.*mid-deploy$/)]);
    deployed.module = HANDLERS;
    await add("hangs");
    await world.advance(9899);
    await add("quick", 2);
    expect(children).toHaveLength(2);
    await world.advance(1);
    await add("quick", 3);
    expect(results).toEqual([undefined, 1, 2, 3]);
  });
});

describe("a job that waits for a sandbox", () => {
  async function waiting(options = {}) {
    const parts = await setup({ concurrency: 2 });
    await parts.add("slow", 1000);
    parts.deployed.module = "hangs";
    return { ...parts, id: await parts.add("quick", 1, options) };
  }

  it.each(["pause", "close"] as const)("is requeued by %s, while the running job finishes", async (method) => {
    const { worker, world, queue, id, events, logger } = await waiting();
    const stopping = worker[method]();
    await world.settle();
    expect(await queue.getJob(id)).toMatchObject({ state: "pending", failures: 0 });
    await world.advance(1000);
    await stopping;
    expect([events, logger.messages("error")]).toEqual([["completed"], []]);
  });

  it("never starts once it has expired", async () => {
    const { world, queue, id, first } = await waiting({ expireIn: 100 });
    await world.advance(3000);
    expect([await queue.getJob(id), first.runCount]).toMatchObject([{ deathReason: "expired" }, 1]);
  });

  it("never starts if the clock has jumped past its expiry", async () => {
    const { world, first } = await waiting({ expireIn: 2000 });
    world.ports.clock.shift(1500);
    await world.advance(1000);
    expect(first.runCount).toBe(1);
  });

  it("never starts once it is cancelled", async () => {
    const { world, queue, id, first } = await waiting();
    await queue.cancel(id);
    await world.advance(2000);
    expect([await queue.getJob(id), first.runCount]).toMatchObject([{ deathReason: "cancelled" }, 1]);
  });
});

describe("closing the worker", () => {
  it("lets an idle sandbox exit by itself", async () => {
    const { worker, world, first, logger } = await setup();
    await Promise.all([worker.close(), world.settle()]);
    expect([first.received.at(-1), first.connected, first.killedBy]).toEqual([{ emq: "exit" }, false, undefined]);
    expect(logger.messages("warn")).toEqual([]);
  });

  it("waits 4 s for an idle sandbox to exit, and then kills it", async () => {
    const { worker, world, first } = await setup();
    first.isBlocked = true;
    const onClosed = vi.fn();
    void worker.close().then(onClosed);
    await world.advance(3999);
    expect([first.connected, onClosed.mock.calls.length]).toEqual([true, 0]);
    await world.advance(1);
    expect([first.killedBy, onClosed.mock.calls.length]).toEqual(["SIGKILL", 1]);
  });

  it("kills a busy sandbox at the deadline, and requeues its job", async () => {
    const { add, worker, world, first, queue, children } = await setup();
    const id = await add("hangs");
    await Promise.all([worker.close({ timeout: 100 }), world.advance(100)]);
    expect([first.killedBy, children.length]).toEqual(["SIGKILL", 1]);
    expect(await queue.getJob(id)).toMatchObject({ state: "pending", failures: 0 });
  });

  it("kills a sandbox that is still loading", async () => {
    const { worker, world, first, errors } = await sandboxedWorker("hangs");
    const ready = worker.waitUntilReady().catch((error: unknown) => error);
    await Promise.all([worker.close(), world.settle()]);
    expect([first.killedBy, errors, await ready]).toMatchObject(["SIGKILL", [], { code: "closed" }]);
  });

  it("at once starts no sandbox", async () => {
    const { start, children } = simulatedPlatform();
    const host = new SandboxHost(MODULE, "process");
    await start(host as never, { autorun: false }).close();
    await expect(host.ready()).rejects.toMatchObject({ code: "closed" });
    expect(children).toEqual([]);
  });
});

it("a worker takes only the jobs that its module has handlers for", async () => {
  const { add, worker, first } = await setup();
  const unknown = vi.fn();
  worker.on("unknown-name", unknown);
  const id = await add("other");
  expect([unknown.mock.calls, first.runCount]).toEqual([[[{ id, name: "other" }]], 0]);
});

it("a relative path is resolved in the worker's working directory", async () => {
  const { start, children } = simulatedPlatform(HANDLERS);
  await start(new SandboxHost("./jobs #1.js", { recycleAboveMb: 99 }) as never).waitUntilReady();
  const url = pathToFileURL("jobs #1.js").href;
  expect(children[0]?.received).toEqual([
    { emq: "load", url, recycleAboveMb: 99, writesJson: true, queue: { name: "mail", defined: undefined } },
  ]);
});

it.each([
  ["bun", { heapLimitMb: 64 }, [expect.stringContaining("Bun ignores sandbox.heapLimitMb")]],
  ["bun", { mode: "thread" }, []],
  ["deno", { mode: "thread" }, [expect.stringContaining("Deno cannot kill a thread")]],
  ["deno", { heapLimitMb: 64 }, []],
] as const)("on %s, a worker warns of %j only if that cannot work", async (runtime, sandbox, warnings) => {
  pretendRuntime(runtime);
  expect((await setup({ sandbox })).logger.messages("warn")).toEqual(warnings);
});

it("a job's data is sent only in its decoded form", async () => {
  const { add, first } = await setup();
  await add("quick", "large");
  expect(first.received.at(-1)).toMatchObject({ data: { value: "large" }, claimed: { bytes: "" } });
});
