/** Completions that wait for the next claim: what that saves, and where it must not happen. */

import { describe, expect, it } from "vitest";
import { ACK_DELAY_MS_MAX } from "../../../../../src/features/worker/claim/ack-delay.ts";
import { QUEUE, WorkerFixture } from "../worker-fixture.ts";

const JOBS = 200;

const ORDINARY = {
  workers: 1,
  gapMs: 3,
  runMs: (at: number) => 10 + ((at * 7) % 21),
  job: {},
  options: {},
  limit: "",
  laneLimit: "",
  fails: false,
};

/** Runs jobs that arrive `gapMs` apart. Returns the calls per job and how long each acknowledgement waited. */
async function traffic(setting: Partial<typeof ORDINARY>) {
  const { workers, gapMs, runMs, job, options, limit, laneLimit, fails } = { ...ORDINARY, ...setting };
  const world = new WorkerFixture();
  if (limit !== "") await world.engine.store.command(["HSET", `emq:{${QUEUE}}:meta`, "concurrency", limit]);
  if (laneLimit !== "") await world.engine.store.command(["HSET", `emq:{${QUEUE}}:glimit`, "a", laneLimit]);
  const endedAt = new Map<string, number>();
  const delays: number[] = [];
  const handler = async ({ id, data }: { id: string; data: number }) => {
    await world.pause(runMs(data));
    endedAt.set(id, world.elapsedMs);
    if (fails) throw new Error("no");
  };
  for (let left = workers; left > 0; left--) {
    const worker = world.worker(handler, { concurrency: 10, attempts: 1, ...options });
    worker.on(fails ? "failed" : "completed", ({ id }) => delays.push(world.elapsedMs - endedAt.get(id)));
  }
  for (let data = 0; data < JOBS; data++) {
    await world.add({ data, ...job });
    await world.advance(gapMs);
  }
  await world.advance(3000);
  const turns = world.engine.sent("TURN").length / JOBS;
  expect(delays).toHaveLength(JOBS);
  expect(await world.violations()).toEqual([]);
  await world.closeAll();
  return { turns, delays };
}

it.each([
  { workers: 1, most: 1.1 },
  { workers: 4, most: 1.4 },
  { workers: 10, most: 1.5 },
])(
  "sends at most $most TURNs per job of ordinary traffic from $workers workers",
  { tags: "slow" },
  async ({ workers, most }) => {
    const { turns, delays } = await traffic({ workers });
    expect(turns).toBeLessThanOrEqual(most);
    expect(Math.max(...delays)).toBeLessThanOrEqual(ACK_DELAY_MS_MAX);
  },
);

it("shares calls in a lane without a limit too", async () => {
  const { turns, delays } = await traffic({ job: { lane: "a" } });
  expect(turns).toBeLessThanOrEqual(1.15);
  expect(Math.max(...delays)).toBeLessThanOrEqual(ACK_DELAY_MS_MAX);
});

it("waits at most half of a short job's run time", async () => {
  const { delays } = await traffic({ gapMs: 4, runMs: () => 5 });
  expect(Math.max(...delays)).toBe(2);
});

it.each([
  ["with prefetch: 0", { options: { prefetch: 0 } }],
  ["in a lane that has a limit", { job: { lane: "a" }, laneLimit: "100" }],
  ["for failures", { fails: true }],
  ["while jobs arrive rarely", { gapMs: 100, runMs: () => 150 }],
  ["when jobs do not overlap", { gapMs: 12, runMs: () => 10 }],
  ["while jobs wait for a slot", { options: { concurrency: 3 } }],
])("acknowledges at once %s", { tags: "slow" }, async (_, setting) => {
  expect(Math.max(...(await traffic(setting)).delays)).toBe(0);
});

it("stops delaying once jobs wait for the queue's concurrency limit", async () => {
  const { delays } = await traffic({ limit: "3" });
  expect(Math.max(...delays.slice(3))).toBe(0);
});

it("sends a delayed completion as soon as the worker pauses", async () => {
  const world = new WorkerFixture();
  const worker = world.worker(({ data }) => world.pause(data), { concurrency: 5 });
  await world.add({ data: 20 });
  await world.advance(10);
  await world.add({ data: 1000 });
  await world.advance(10);
  expect(await world.counts()).toMatchObject({ active: 2 });
  void worker.pause();
  await world.settle();
  expect(await world.counts()).toMatchObject({ active: 1 });
  await world.closeAll();
});

describe("the end of a slow backlog", () => {
  const SLOTS = 20;

  /** Calls `onEnd` with the number of handlers that have yet to end. */
  async function backlog(jobs: number, onEnd: (left: number, world: WorkerFixture) => void = () => {}) {
    const world = new WorkerFixture();
    for (let data = 0; data < jobs; data++) await world.add({ data });
    const runs = new Map<number, { startedAt: number; endedAt?: number; reportedAt?: number }>();
    const ended: number[] = [];
    const handler = async ({ data }: { data: number }) => {
      runs.set(data, { startedAt: world.elapsedMs });
      await world.pause(100 + ((data * 67) % 201));
      runs.get(data).endedAt = world.elapsedMs;
      onEnd(jobs - ended.push(data), world);
    };
    world.worker(handler, { concurrency: SLOTS }).on("completed", ({ data }) => {
      runs.get(data).reportedAt = world.elapsedMs;
    });
    await world.advance(5000);
    await world.closeAll();
    return { runs, last: ended.slice(-SLOTS).map((data) => runs.get(data)) };
  }

  it("shares its calls too, and is reported when its last handler ends", async () => {
    const { last } = await backlog(300);
    expect(new Set(last.map(({ reportedAt }) => Number(reportedAt))).size).toBeLessThanOrEqual(SLOTS / 3);
    expect(Math.max(...last.map(({ endedAt, reportedAt }) => reportedAt - endedAt))).toBeLessThanOrEqual(50);
    expect(last.at(-1).reportedAt).toBe(last.at(-1).endedAt);
  });

  it.each([300, 301, 302])("starts a new job at once in the first slot that %i jobs free", async (jobs) => {
    let addedAt = Number.NaN;
    const { runs } = await backlog(jobs, (left, world) => {
      if (left !== SLOTS - 1) return;
      addedAt = world.elapsedMs + 1;
      void world.pause(1).then(() => world.add({ data: jobs }));
    });
    expect(runs.get(jobs).startedAt).toBe(addedAt);
  });
});
