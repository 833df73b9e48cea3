/** What a worker does when a signal is about to end its process. Its handlers must notice nothing. */

import { expect, it, vi } from "vitest";
import type { ExitingWorker } from "../../../../../src/core/engine/signal-ports.ts";
import { BatchWorker, type Context, type Handler } from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";

/** The world is not closed, because a worker that has had the signal never closes. */
function setUp() {
  const world = createTestWorld();
  const registered = new Set<ExitingWorker>();
  const beforeSignalExit = (worker: ExitingWorker) => {
    registered.add(worker);
    return () => void registered.delete(worker);
  };
  Object.assign(world.connection.ports, { beforeSignalExit });
  const sleep = (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve));
  /** Gives the workers a second, and then has them put their jobs back. */
  async function signal(): Promise<void> {
    for (const worker of registered) void worker.finish();
    await world.clock.advance("1s");
    const requeued = Promise.all([...registered].map((worker) => worker.requeue(400)));
    await world.clock.advance(400);
    await requeued;
  }
  return { world, queue: world.queue("mail"), registered, sleep, signal };
}

it("completes the jobs that finish, starts no more, and puts the others back without an abort", async () => {
  const { world, queue, sleep, signal } = setUp();
  const signals: AbortSignal[] = [];
  const handler: Handler = (job, context) => {
    signals.push(context.signal);
    return sleep(Number(job.data));
  };
  const closed = vi.fn<() => void>();
  const worker = world.worker("mail", handler, { concurrency: 2, removeOnComplete: false }).on("closed", closed);
  void worker.run().then(closed);
  const jobs = await queue.addBulk([900, 60_000, 1].map((data) => ({ name: "send", data, opts: { timeout: "2s" } })));
  await world.clock.advance(1);
  await signal();
  await world.clock.advance("2m");
  expect(await Promise.all(jobs.map(({ id }) => queue.getJob(id)))).toMatchObject([
    { state: "completed" },
    { state: "pending", failures: 0, crashes: 0 },
    { state: "pending", failures: 0, crashes: 0 },
  ]);
  expect(signals.map(({ aborted }) => aborted)).toEqual([false, false]);
  expect(closed).not.toHaveBeenCalled();
  expect(world.logger.messages("warn")).toEqual([]);
});

it.each<[string, (job: Parameters<Handler>[0], context: Context) => unknown]>([
  ["progress", (job) => job.updateProgress(50)],
  ["new data", (job) => job.updateData({})],
  ["output", (_, { output }) => output("text")],
  ["a step", (_, { step }) => step.run("ship", () => {})],
  ["a sleep", (_, { step }) => step.sleep("rest", "1h")],
  ["a child", (_, { children }) => children.run([{ name: "part", data: {} }])],
  ["a call", (_, { step }) => step.call("part", { name: "part", data: {} })],
])("%s after the job is back runs no catch block", async (_, call) => {
  const { world, queue, sleep, signal } = setUp();
  const noticed = vi.fn<(error: unknown) => void>();
  world.worker("mail", async (job, context) => {
    context.signal.addEventListener("abort", noticed);
    await sleep(1100);
    try {
      await call(job, context);
    } catch (error) {
      noticed(error);
    }
  });
  const { id } = await queue.add("send", {});
  await world.clock.advance(1);
  await signal();
  expect(noticed).not.toHaveBeenCalled();
  expect(await queue.getJob(id)).toMatchObject({ state: "pending", failures: 0 });
});

it("a workflow continues with its interrupted step, and undoes nothing", async () => {
  const { world, queue, sleep, signal } = setUp();
  const calls: string[] = [];
  const handler: Handler = async (_, { step }) => {
    await step.run("charge", () => void calls.push("charge"), { undo: () => void calls.push("refund") });
    await step.run("ship", () => sleep(calls.push("ship") === 2 ? 60_000 : 1), { attempts: 1 });
  };
  world.worker("mail", handler);
  const { id } = await queue.add("order", {}, { attempts: 1, removeOnComplete: false });
  await world.clock.advance(10);
  await signal();
  world.worker("mail", handler);
  await world.clock.advance("1s");
  expect([calls, await queue.getState(id)]).toEqual([["charge", "ship", "ship"], "completed"]);
});

it("a batch worker puts back its running batch and the one that it is gathering", async () => {
  const { world, queue, sleep, signal } = setUp();
  const options = { connection: world.connection, minSize: 2, maxSize: 2, concurrency: 2, timeout: "500ms" } as const;
  const handler = vi.fn<() => Promise<void>>(() => sleep(60_000));
  await queue.addBulk([1, 2, 3].map((data) => ({ name: "send", data })));
  const worker = new BatchWorker("mail", handler, options);
  await world.clock.advance(10);
  await signal();
  expect(await queue.getJobCounts("pending", "active")).toEqual({ pending: 3, active: 0 });
  expect([handler.mock.calls.length, worker.isRunning()]).toEqual([1, false]);
});

it("a worker that is already closing puts its jobs back before its own deadline", async () => {
  const { world, queue, sleep, signal } = setUp();
  const signals: AbortSignal[] = [];
  const worker = world.worker("mail", (_, context) => sleep(60_000 * signals.push(context.signal)));
  const { id } = await queue.add("send", {});
  await world.clock.advance(1);
  void worker.close();
  await signal();
  expect([await queue.getState(id), signals[0]?.aborted]).toEqual(["pending", false]);
});

it("does not wait for an unreachable server, and logs what it could not send", async () => {
  const { world, queue, sleep, signal } = setUp();
  world.worker("mail", () => sleep(60_000));
  await queue.add("send", {});
  await world.clock.advance(1);
  world.faults.outage("1h");
  await signal();
  expect(world.logger.messages("warn")).toContainEqual(expect.stringContaining("1 job outcomes unacknowledged"));
});

it("is registered only while it runs", async () => {
  const { world, registered } = setUp();
  const worker = world.worker("mail", () => {}, { autorun: false });
  expect(registered.size).toBe(0);
  void worker.run();
  expect(registered.size).toBe(1);
  await worker.close();
  expect(registered.size).toBe(0);
});
