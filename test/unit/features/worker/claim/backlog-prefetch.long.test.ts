/** Prefetch for handlers of about 20 and 200 ms: what it saves, and that a program sees no difference. */

import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { QueueEventsCore } from "../../../../../src/features/event/queue-events.ts";
import { QueueCore } from "../../../../../src/features/queue/queue.ts";
import { RateLimitError } from "../../../../../src/features/retry/control-error.ts";
import type { WorkerJob } from "../../../../../src/features/worker/attempt/worker-job.ts";
import { ACK_DELAY_MS_MAX } from "../../../../../src/features/worker/claim/ack-delay.ts";
import type { WorkerOptions } from "../../../../../src/features/worker/worker-options.ts";
import { broken } from "../../../../support/worlds/remote-engine.ts";
import { QUEUE } from "../worker-fixture.ts";
import { PrefetchFixture } from "./prefetch-fixture.ts";

const JOBS = 600;
const SLOTS = 20;

/** By then, prefetch has reached its full size. */
const WARM_MS = 250;

const START_WINDOW_MS = 20;

/** Multiplies the handlers' times, and the tests' own. The slow one reaches the longest window. */
let pace: number;
const SLOW_PACE = 10;

let world: PrefetchFixture;
let listener: QueueEventsCore | undefined;
beforeEach(() => {
  world = new PrefetchFixture();
  listener = undefined;
  pace = 1;
});
afterEach(async () => {
  await listener?.close();
  await world.closeAll();
  expect(await world.violations()).toEqual([]);
});

const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);
const ordinary = (_job: WorkerJob) => world.pause(10 * pace + Math.floor(world.ports.random() * (20 * pace + 1)));
const advance = (ms: number) => world.advance(pace * ms);
const turns = () => world.engine.sent("TURN");
const rowsOf = (letter: string) =>
  turns().reduce((sum, { args }) => sum + (args.includes(letter) ? Number(args[args.indexOf(letter) + 1]) : 0), 0);

/** Starts a worker, and returns it with the times at which each of its jobs started, ended and was acknowledged. */
function work(run: (job: WorkerJob) => Promise<unknown> = ordinary, options: WorkerOptions = {}) {
  const times = new Map<string, { start: number; end?: number; ack?: number }>();
  const handler = async (job: WorkerJob) => {
    const own: { start: number; end?: number } = { start: world.elapsedMs };
    times.set(job.id, own);
    world.runs.push(job);
    await run(job);
    own.end = world.elapsedMs;
  };
  const worker = world.worker(handler, { concurrency: SLOTS, ...options });
  worker.on("completed", ({ id }) => Object.assign(times.get(id), { ack: world.elapsedMs }));
  return { worker, times };
}

/** Returns the events as they arrive, each with its time. */
async function listen() {
  const events: { event: string; id?: string; at: number }[] = [];
  listener = new QueueEventsCore(QUEUE, { engine: world.engine.store, release: async () => {} });
  listener.on("any", (event) => events.push({ ...event, at: world.elapsedMs }));
  await listener.waitUntilReady();
  const of = (id: string) => events.filter((event) => event.id === id).map(({ event }) => event);
  return { events, of };
}

/** Runs a backlog until the worker holds prefetched jobs, and returns their IDs. */
async function untilPrefetched(ids: readonly string[], { worker, times }: ReturnType<typeof work>): Promise<string[]> {
  await advance(WARM_MS);
  for (let left = 20; left > 0 && worker.health().buffered < 3; left--) await advance(1);
  const waiting = ids.filter((id) => !times.has(id)).slice(0, worker.health().buffered);
  expect(waiting.length).toBeGreaterThanOrEqual(3);
  return waiting;
}

/** Runs the backlog, which must keep its order. */
async function expectSharedCalls(longestDelayMs: number, jobsPerCall = 4): Promise<void> {
  const { times } = work();
  await advance(WARM_MS);
  const before = { turns: turns().length, runs: world.runs.length };
  await advance(WARM_MS);
  expect((world.runs.length - before.runs) / (turns().length - before.turns)).toBeGreaterThan(jobsPerCall);
  await advance(WARM_MS);
  expect(world.runs.map(({ data, token }) => [data, token])).toEqual(upTo(JOBS).map((data) => [data, 1]));
  expect(Math.max(...[...times.values()].map(({ end, ack }) => ack - end))).toBe(longestDelayMs);
}

describe.each<[string, () => Promise<unknown>]>([
  ["no feature", async () => {}],
  ["a listener", listen],
  ["a distant rate limit", () => world.queue.setLimits({ rate: { max: 100_000, duration: 1000 } })],
  ["a distant token bucket", () => world.queue.setLimits({ rate: { max: 9000, duration: 1000, algorithm: "bucket" } })],
  ["a distant concurrency limit", () => world.queue.setLimits({ concurrency: 100 })],
])("a backlog with %s", (_, setUp) => {
  test("shares each call among four jobs, keeps their order and acknowledges within 5 ms", async () => {
    await setUp();
    await world.addMany(JOBS);
    await expectSharedCalls(ACK_DELAY_MS_MAX);
  });
});

test.each<[string, WorkerOptions, () => Promise<unknown>]>([
  ["prefetch: 0", { prefetch: 0 }, async () => {}],
  ["crashLimit: 1", { crashLimit: 1 }, async () => {}],
  ["two slots", { concurrency: 2 }, async () => {}],
  ["stored events", {}, () => world.queue.keepEvents({ maxBytes: 1_000_000 })],
  ["FIFO order", {}, () => world.queue.setOrder("fifo")],
  ["a low rate limit", {}, () => world.queue.setLimits({ rate: { max: 10_000, duration: "1m" } })],
  ["a rate limit that is half used", {}, () => world.queue.setLimits({ rate: { max: 1500, duration: 1000 } })],
  ["a concurrency limit that is half used", {}, () => world.queue.setLimits({ concurrency: 30 })],
])("nothing is prefetched with %s", async (_, options, setUp) => {
  await setUp();
  await world.addMany(JOBS);
  const { worker } = work(ordinary, options);
  for (let left = WARM_MS; left > 0; left--) {
    await world.advance(1);
    expect(worker.health().buffered).toBe(0);
  }
  expect(world.runs.length).toBeGreaterThan(20);
});

test.each([{ priority: 1 }, { lane: "a", priority: 1 }])(
  "a worker rarely asks to prefetch jobs with %o",
  async (opts) => {
    await world.queue.addBulk(upTo(JOBS).map((data) => ({ name: "job", data, opts })));
    work();
    await world.advance(3 * WARM_MS);
    expect(world.started).toHaveLength(JOBS);
    expect(turns().filter(({ args }) => args[args.indexOf("h") + 2] !== "0").length).toBeLessThan(JOBS / 30);
  },
);

test("an idle worker starts the jobs that a half-busy one has no slot for, at once", async () => {
  await world.addMany(JOBS);
  const { worker } = work();
  await world.advance(3 * WARM_MS);
  await world.addMany(SLOTS / 2);
  await world.advance(1);
  const other = world.workerOn(world.otherEngine(), () => world.pause(20), { concurrency: SLOTS });
  await world.settle();
  await world.addMany(SLOTS);
  await world.settle();
  expect([worker.health().buffered, other.health().buffered]).toEqual([0, 0]);
  expect(await world.counts()).toMatchObject({ pending: 0, active: 1.5 * SLOTS });
});

test("another worker gets the prefetched jobs within the start window when every slot hangs", async () => {
  const ids = await world.addMany(JOBS);
  const busy = work((job) => (world.elapsedMs < WARM_MS ? ordinary(job) : world.pause(4000)));
  let heldMs = 0;
  await world.advance(WARM_MS);
  for (let left = 100, seen = 0; left > 0; left--) {
    await world.advance(1);
    heldMs = busy.times.size > seen ? 0 : heldMs + Math.sign(busy.worker.health().buffered);
    seen = busy.times.size;
  }
  expect(heldMs).toBeGreaterThan(0);
  expect(heldMs).toBeLessThanOrEqual(START_WINDOW_MS);
  world.supervise(() => {});
  await world.advance(10);
  expect(world.runs.map(({ id, token, interruptions }) => [id, token, interruptions])).toEqual(
    ids.map((id) => [id, 1, 0]),
  );
});

test("few jobs are requeued if handlers finish in waves", async () => {
  await world.addMany(JOBS);
  // The first jobs spread the wave over 3 ms.
  work(({ data }) => world.pause(40 + (Number(data) < SLOTS ? Number(data) % 3 : 0)));
  await world.advance(1500);
  expect(world.started).toHaveLength(JOBS);
  expect(rowsOf("u")).toBeGreaterThan(0);
  expect(rowsOf("u")).toBeLessThanOrEqual(JOBS / 20);
});

test("a rate limit that is reached lets exactly its maximum start in each window", async () => {
  await world.queue.setLimits({ rate: { max: 200, duration: 250 } });
  await world.addMany(JOBS);
  work();
  await world.advance(249);
  expect(world.runs).toHaveLength(200);
  await world.advance(250);
  expect(world.runs).toHaveLength(400);
});

describe.each<[string, object]>([
  ["plain", {}],
  ["in lanes", { lane: "a" }],
])("jobs of 200 ms that are %s", (_, opts) => {
  test("share each call among four, keep their order and are acknowledged within 50 ms", async () => {
    pace = SLOW_PACE;
    await world.queue.addBulk(upTo(JOBS).map((data) => ({ name: "job", data, opts })));
    await expectSharedCalls(SLOW_PACE * ACK_DELAY_MS_MAX);
  });
});

test("awaited jobs of 40 ms keep the short window, in which they still share calls", async () => {
  pace = 2;
  const ids = await world.addMany(JOBS);
  for (const id of ids) await world.engine.store.command(["HSET", `emq:{${QUEUE}}:job:${id}`, "wait", "0"]);
  await expectSharedCalls(ACK_DELAY_MS_MAX, 1.5);
});

describe.each([1, SLOW_PACE])("with handlers of %i times 20 ms", (factor) => {
  beforeEach(() => {
    pace = factor;
  });

  test("a new tight limit recalls the prefetched jobs", async () => {
    const busy = work();
    const waiting = await untilPrefetched(await world.addMany(JOBS), busy);
    await world.queue.setLimits({ rate: { max: 1, duration: "1m" } });
    const started = world.runs.length;
    await advance(1000);
    expect(world.runs.length).toBeLessThanOrEqual(started + waiting.length + 1);
    expect(await world.counts()).toMatchObject({ active: 0, pending: JOBS - world.runs.length });
  });

  test.each<[string, () => Promise<unknown>, number]>([
    ["drain()", () => world.queue.drain(), 0],
    ["a pause of their name", () => world.queue.lane("@job").pause(), 0],
    ["a rate for their name", () => world.queue.setLimits({ names: { job: { max: 1, duration: "1m" } } }), 1],
    ["a rate for the queue", () => world.queue.setLimits({ rate: { max: 1, duration: "1m" } }), 1],
  ])("prefetched jobs do not start after %s", async (call, act, allowed) => {
    await world.queue.addBulk(upTo(JOBS).map((data) => ({ name: "job", data })));
    const { worker } = work();
    await advance(WARM_MS);
    for (let left = 20; left > 0 && worker.health().buffered < 3; left--) await advance(1);
    expect(worker.health().buffered).toBeGreaterThanOrEqual(3);
    const started = world.runs.length;
    await act();
    await advance(1000);
    expect(world.runs).toHaveLength(started + allowed);
    const { pending, active } = await world.queue.getJobCounts();
    expect([pending, active]).toEqual([call === "drain()" ? 0 : JOBS - world.runs.length, 0]);
  });

  test("a handler that asks the queue to back off keeps the prefetched jobs from starting", async () => {
    await world.addMany(JOBS);
    let startedBefore = 0;
    const { worker } = work(async (job) => {
      await ordinary(job);
      if (startedBefore > 0 || world.elapsedMs < pace * WARM_MS || worker.health().buffered < 3) return;
      startedBefore = world.runs.length;
      throw new RateLimitError(60_000);
    });
    await advance(3 * WARM_MS);
    expect(world.runs).toHaveLength(startedBefore);
  });

  test("a new lane gets its turn after the prefetched jobs at the latest", async () => {
    const busy = work();
    const waiting = await untilPrefetched(await world.addMany(JOBS), busy);
    const started = world.runs.length;
    await world.add({ data: "lane", lane: "a" });
    await advance(100);
    expect(world.started.slice(started, started + waiting.length + 3)).toContain("lane");
  });

  test("a new lane waits for only the prefetched jobs and one turn of a lane with a backlog", async () => {
    await world.queue.addBulk(upTo(JOBS).map((data) => ({ name: "job", data, opts: { lane: "busy" } })));
    const { worker } = work();
    await advance(WARM_MS);
    const started = world.runs.length;
    const { buffered } = worker.health();
    await world.add({ data: "quiet", lane: "quiet" });
    await advance(20);
    expect(world.started.slice(started, started + buffered + 2)).toContain("quiet");
  });

  test("no job starts after a remote pause() resolves, although the worker misses the message", async () => {
    await world.addMany(JOBS);
    world.supervise(ordinary, { concurrency: SLOTS }, 1);
    await advance(WARM_MS);
    expect(world.bufferedMax).toBeGreaterThan(0);
    const remote = new QueueCore(QUEUE, { engine: world.engine, release: async () => {} });
    const startedAtPause = remote.pause().then(() => world.runs.length);
    await advance(1000);
    expect(world.runs).toHaveLength(await startedAtPause);
    expect(await world.counts()).toMatchObject({ active: 0, pending: JOBS - world.runs.length });
  });

  test("a crash costs the prefetched jobs no attempt and no crash, and reruns only the last window of work", async () => {
    const busy = work(ordinary, { lease: 2000, attempts: 1 });
    const waiting = await untilPrefetched(await world.addMany(JOBS), busy);
    world.engine.setState("closed");
    const crashedAt = world.elapsedMs;
    const safe = [...busy.times].filter(([, { end }]) => end < crashedAt - pace * ACK_DELAY_MS_MAX).map(([id]) => id);
    const reruns: WorkerJob[] = [];
    world.workerOn(world.otherEngine(), (job) => void reruns.push(job), { lease: 2000, attempts: 1 });
    await advance(6000);
    expect(reruns.filter(({ id }) => safe.includes(id))).toEqual([]);
    const counters = reruns.filter(({ id }) => waiting.includes(id)).map(({ attempt, crashes }) => [attempt, crashes]);
    expect(counters).toEqual(waiting.map(() => [1, 0]));
    expect(await world.counts()).toMatchObject({ completed: JOBS, dead: 0 });
  });
});

describe("a listener", () => {
  test("hears `active` once for each job, within 5 ms after its start, and `drained` once", async () => {
    const ids = await world.addMany(JOBS);
    const { events, of } = await listen();
    // A pause in the middle requeues prefetched jobs.
    const busy = work();
    await untilPrefetched(ids, busy);
    await world.queue.pause();
    await world.advance(50);
    await world.queue.resume();
    await world.advance(3 * WARM_MS);
    expect(rowsOf("u")).toBeGreaterThan(0);
    expect(new Set(ids.map((id) => of(id).join()))).toEqual(new Set(["active,completed"]));
    const lags = events.filter(({ event }) => event === "active").map(({ id, at }) => at - busy.times.get(id).start);
    expect([Math.min(...lags), Math.max(...lags)]).toEqual([0, ACK_DELAY_MS_MAX]);
    expect(events.filter(({ event }) => event === "drained")).toHaveLength(1);
  });

  test("hears `active` with the job's name, custom ID and worker", async () => {
    await world.queue.addBulk(upTo(300).map((data) => ({ name: "mail", data, opts: { jobId: `own-${data}` } })));
    const { events } = await listen();
    const { worker } = work();
    await world.advance(2 * WARM_MS);
    expect(rowsOf("e")).toBeGreaterThan(50);
    for (const [at, event] of events.filter(({ event }) => event === "active").entries()) {
      expect(event, `event ${at}`).toMatchObject({ name: "mail", worker: worker.id, jobId: expect.any(String) });
    }
  });

  test.each<[string, (job: WorkerJob) => Promise<unknown>]>([
    ["active,progress,completed", (job) => job.updateProgress(1)],
    ["active,failed,dead", () => Promise.reject(new Error("no"))],
    ["active,completed", async () => {}],
  ])("hears %s of a handler that acts at once", async (expected, act) => {
    const ids = await world.addMany(JOBS);
    const { of } = await listen();
    const acts = (at: number) => at % 37 === 0;
    work((job) => (acts(Number(job.data)) ? act(job) : ordinary(job)), { attempts: 1 });
    await world.advance(4 * WARM_MS);
    const announced = ids.filter(
      (id, at) => acts(at) && turns().some(({ args }) => args[args.indexOf("e") + 2] === id),
    );
    expect(announced).not.toEqual([]);
    expect(new Set(ids.filter((_, at) => acts(at)).map((id) => of(id).join()))).toEqual(new Set([expected]));
  });

  test.each(["before", "after"] as const)("hears `active` once if a call is lost %s it ran", async (when) => {
    const ids = await world.addMany(JOBS);
    const { of } = await listen();
    const busy = work();
    await untilPrefetched(ids, busy);
    let faults = 1;
    world.engine.faultOf = ({ args }) => (args.includes("e") && faults-- > 0 ? { error: broken(), when } : undefined);
    await world.advance(3000);
    expect(new Set(ids.map((id) => of(id).join()))).toEqual(new Set(["active,completed"]));
  });

  test.each([
    ["cancelled", (id: string) => world.queue.cancel(id)],
    ["removed", (id: string) => world.queue.remove(id)],
    ["removed", () => world.queue.drain()],
  ])("hears only %s of a prefetched job that never starts", async (expected, act) => {
    const ids = await world.addMany(JOBS);
    const { of } = await listen();
    const busy = work();
    const id = (await untilPrefetched(ids, busy)).at(-1);
    await act(id);
    await world.advance(100);
    expect([busy.times.has(id), await world.queue.getState(id), of(id)]).toEqual([false, "absent", [expected]]);
  });
});
