/** Every death is reported once, with its cause, whether or not a handler was running. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FlowProducer, type Handlers, Queue, QueueEvents, type WorkerOptions } from "../../../../../src/index.ts";
import { failing, untilAborted } from "../../steps/step-functions.ts";
import { QUEUE, WorkerFixture } from "../worker-fixture.ts";

const HANDLERS: Handlers = {
  fail: failing("no"),
  busy: (_, context) => untilAborted(context as never),
  parent: (_, { children }) => children.run({ part: { name: "fail", queueName: QUEUE, opts: { attempts: 1 } } }),
  async order(_, { step }) {
    await step.run("charge", () => 1, { undo: () => {} });
    await step.wait("paid");
  },
};

function setup() {
  const world = new WorkerFixture();
  const logger = { debug: vi.fn(), info: vi.fn(), warn: vi.fn<(line: string) => void>(), error: vi.fn() };
  const options = { connection: world.engine.store, logger };
  const [queue, flows] = [new Queue(QUEUE, options), new FlowProducer(options)];
  onTestFinished(async () => void (await Promise.all([queue.close(), flows.close(), world.closeAll()])));
  const start = (more: WorkerOptions = {}, handlers = HANDLERS) =>
    world.worker(handlers, { logger, crashLimit: 1, ...more });
  const warnings = (text: string) => logger.warn.mock.calls.map(([line]) => line).filter((line) => line.includes(text));
  const done = async <Value>(work: Promise<Value>) => (await Promise.all([work, world.advance(5)]))[0];
  const add = (name: string, opts = {}) => done(queue.add(name, { n: 7 }, opts));
  return { world, queue, flows, start, warnings, add, done };
}

type Scene = (tools: ReturnType<typeof setup>) => Promise<{ readonly id: string }>;

const cancelled =
  (name: string, force: boolean): Scene =>
  async ({ add, world, queue }) => {
    const job = await add(name);
    void world.pause(500).then(() => queue.cancel(job.id, "stop", { force }));
    return job;
  };

describe.each<[string, string, Scene]>([
  ["runs out of attempts", "failed", ({ add }) => add("fail", { backoff: 100 })],
  ["expires before a claim", "expired", ({ add }) => add("fail", { expireIn: 1 })],
  ["expires in a paused queue", "expired", ({ add, queue }) => queue.pause().then(() => add("fail", { expireIn: 1 }))],
  ["misses its deadline between attempts", "deadline", ({ add }) => add("fail", { deadline: "3s", backoff: "1h" })],
  ["misses its deadline while it runs", "deadline", ({ add }) => add("busy", { deadline: "3s" })],
  ["misses its deadline and cleans up", "deadline", ({ add }) => add("order", { deadline: "3s" })],
  ["is cancelled", "cancelled", cancelled("busy", false)],
  ["is cancelled by force", "cancelled", cancelled("busy", true)],
  ["is cancelled while it waits, and cleans up", "cancelled", cancelled("order", false)],
  ["has added a child that dies", "child", ({ add }) => add("parent")],
  [
    "has a child that expires",
    "child",
    async ({ flows, done }) => {
      const children = [{ name: "fail", queueName: QUEUE, opts: { expireIn: 1 } }];
      return (await done(flows.add({ name: "fail", queueName: QUEUE, data: { n: 7 }, children }))).job;
    },
  ],
  [
    "reaches the crash limit",
    "crashed",
    async ({ add, world }) => {
      const job = await add("fail");
      await world.jobs.claim(QUEUE, 100);
      return job;
    },
  ],
])("a job that %s", (_, reason, scene) => {
  it.each([false, true])(`is reported as ${reason} by one worker, with removeOnFail: %s`, async (removeOnFail) => {
    const tools = setup();
    const { id } = await scene(tools);
    const seen: unknown[] = [];
    for (const worker of [tools.start({ removeOnFail }), tools.start({ removeOnFail })])
      worker.on("dead", (job, death) => job.id === id && seen.push([job.data, death.reason]));
    await tools.world.advance(10_000);
    expect(seen).toEqual([[{ n: 7 }, reason]]);
    expect(await tools.queue.getState(id)).toBe(removeOnFail ? "absent" : "dead");
    expect([tools.warnings("is dead"), await tools.world.violations()]).toEqual([[], []]);
  });

  it(`is ${reason === "cancelled" ? "not logged" : "logged"} without a listener`, async () => {
    const tools = setup();
    const { id } = await scene(tools);
    tools.start().on("attempt-failed", () => {});
    await tools.world.advance(10_000);
    const lines = reason === "cancelled" ? [] : [expect.stringMatching(/": job .* is dead: /)];
    expect([await tools.queue.getState(id), tools.warnings(`job ${id} (`)]).toEqual(["dead", lines]);
  });
});

it("logs a cancelled job whose clean-up fails", async () => {
  const tools = setup();
  await cancelled("order", false)(tools);
  const order: Handlers[string] = async (_, { step }) => {
    await step.run("charge", () => 1, { undoAttempts: 1, undo: failing("no refund") });
    await step.wait("paid");
  };
  tools.start({}, { order });
  await tools.world.advance(60_000);
  expect(tools.warnings("is dead")).toEqual([expect.stringContaining("Clean-up failed")]);
});

it.each([{ deadline: 150 }, { expireIn: 150 }])(
  "each job of a prefetched backlog with %o completes or is reported",
  { tags: "slow" },
  async (opts) => {
    const { world, queue, start, done } = setup();
    const ended: string[] = [];
    let runs = 0;
    start({ concurrency: 12, removeOnFail: 3 }, { send: () => world.pause(6 + (runs++ % 9)) })
      .on("completed", ({ id }) => ended.push(id))
      .on("dead", ({ id }) => ended.push(id));
    const jobs = await done(queue.addBulk(Array.from({ length: 400 }, () => ({ name: "send", data: {}, opts }))));
    await world.advance(5000);
    expect(ended.sort()).toEqual(jobs.map(({ id }) => id).sort());
    expect(await world.counts()).toMatchObject({ dead: 3 });
  },
);

it.each([
  ["expires", "fail-parent", "child"],
  ["expires", "ignore", "expired"],
  ["has crashed", "fail-parent", "child"],
  ["has crashed", "ignore", "expired"],
] as const)("an expired parent dies once if its child %s in that sweep, with %s", async (fate, onFailure, reason) => {
  const { world, queue, flows, start, done } = setup();
  const children = [{ name: "fail", queueName: QUEUE, opts: { expireIn: 100, onFailure } }];
  const { job } = await done(flows.add({ name: "fail", queueName: QUEUE, opts: { expireIn: 200 }, children }));
  if (fate === "has crashed") await world.jobs.claim(QUEUE, 100);
  await done(queue.pause());
  await world.advance(1000);
  const reasons: string[] = [];
  start().on("dead", ({ id }, death) => id === job.id && reasons.push(death.reason));
  await world.advance(20_000);
  expect([reasons, await world.violations()]).toEqual([[reason], []]);
  expect(await world.counts()).toMatchObject({ dead: 2, pending: 0 });
});

it.each([
  ["expires first", 100],
  ["expires later", 300],
  ["has crashed", 100],
])("QueueEvents gets one death of an expired parent whose child %s", async (fate, expireIn) => {
  const { world, queue, flows, start, done } = setup();
  const events = new QueueEvents(QUEUE, { connection: world.engine.store });
  onTestFinished(() => events.close());
  const onDead = vi.fn();
  events.on("dead", onDead);
  const children = [{ name: "fail", queueName: QUEUE, opts: { expireIn } }];
  await done(flows.add({ name: "fail", queueName: QUEUE, opts: { expireIn: 200 }, children }));
  if (fate === "has crashed") await world.jobs.claim(QUEUE, 100);
  await done(queue.pause());
  await world.advance(1000);
  start();
  await world.advance(20_000);
  expect(onDead).toHaveBeenCalledTimes(2);
});

it.each([20_000, 24_000, 28_000])("a worker that was idle for %i ms reports a dead parent promptly", async (idleMs) => {
  const { world, start, add } = setup();
  const reasons: string[] = [];
  start().on("dead", (_, { reason }) => reasons.push(reason));
  await world.advance(idleMs);
  await add("parent");
  await world.advance(2500);
  expect(reasons).toEqual(["failed", "child"]);
});

it("tells a handler and a step which attempt is their last", async () => {
  const { world, start, add } = setup();
  const seen: boolean[] = [];
  const fail = ({ isLastAttempt }: { isLastAttempt: boolean }) => {
    seen.push(isLastAttempt);
    throw new Error("no");
  };
  start({}, { plain: fail, steps: (_, { step }) => step.run("a", fail, { attempts: 2 }) });
  for (const [name, opts] of [
    ["plain", { attempts: 3 }],
    ["plain", { attempts: 1 }],
    ["steps", {}],
  ] as const) {
    await add(name, opts);
    await world.advance(15_000);
  }
  expect(seen).toEqual([false, false, true, true, false, true]);
});

describe("close", () => {
  it.each([
    [3000, 3000, 0],
    [60_000, 5000, 1],
  ])("reports the last death, and waits for a listener of %i ms for %i ms", async (listenerMs, closeMs, warned) => {
    const { world, start, add, warnings } = setup();
    await add("fail", { expireIn: 1 });
    const worker = start().on("dead", () => world.pause(listenerMs));
    await world.settle();
    const began = world.elapsedMs;
    const closed = worker.close({ timeout: 5000 }).then(() => world.elapsedMs - began);
    await world.advance(10_000);
    expect([await closed, warnings("listeners were running").length]).toEqual([closeMs, warned]);
  });

  it("does not wait for a listener that awaits it, but for the others", async () => {
    const { world, start, add } = setup();
    const order: string[] = [];
    const worker = start({ attempts: 1 }).on("closed", () => order.push("closed"));
    worker.on("failed", async () => {
      await worker.close();
      order.push("caller");
    });
    worker.on("failed", () => world.pause(100).then(() => order.push("other")));
    await add("fail");
    await world.advance(200);
    expect(order).toEqual(["other", "closed", "caller"]);
  });
});
