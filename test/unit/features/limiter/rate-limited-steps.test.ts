/** Steps that a limiter has refused start again in order, a few at a time. */

import { expect, it, onTestFinished } from "vitest";
import { defineQueue, Limiter, type LimiterOptions } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const BUCKET = { rate: { max: 20, duration: "1m", algorithm: "bucket", burst: 1 } } as const;
const STEPS = 20;

/** Starts a fan-out. `before` runs in each step before its call. */
async function start(
  limits: LimiterOptions,
  before: (at: number, entry: number) => number = () => 0,
  keyOf?: (at: number) => string,
) {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const sleep = (ms: number) => new Promise<void>((resolve) => world.clock.after(ms, resolve));
  const provider = new Limiter("provider", { ...limits, connection: world.connection });
  const work = defineQueue("work", { workflows: { fan: {} } });
  const entries = Array.from({ length: STEPS }, () => 0);
  const calls: number[] = [];
  const handlers = work.handlers({
    async fan(_job, context) {
      const part = async (at: number) => {
        const ms = before(at, ++entries[at]!);
        if (ms > 0) await sleep(ms);
        await provider.run(context, () => sleep(100).then(() => calls.push(at)), { key: keyOf?.(at) });
      };
      await Promise.all(entries.map((_, at) => context.step.run(`part-${at}`, () => part(at))));
    },
  });
  const startWorker = () => world.worker(work, handlers);
  const worker = startWorker();
  const queue = world.queue(work);
  const job = await queue.add("fan", {});
  const entered = () => entries.reduce((sum, count) => sum + count);
  return { clock: world.clock, provider, worker, startWorker, queue, job, calls, entered };
}

it("enters each step a few times, and makes the calls in order", { tags: "slow" }, async () => {
  const { clock, calls, entered } = await start(BUCKET);
  await clock.advance("70s");
  expect(calls).toEqual(Array.from({ length: STEPS }, (_, at) => at));
  expect(entered()).toBeLessThanOrEqual(4 * STEPS);
});

it.each([0, 500])("also with a maxWait of %i ms", { tags: "slow" }, async (maxWait) => {
  const { clock, calls, entered } = await start({ ...BUCKET, maxWait });
  await clock.advance("70s");
  expect(calls).toHaveLength(STEPS);
  expect(entered()).toBeLessThanOrEqual(4 * STEPS);
});

it("starts them all at once when the permits are back", async () => {
  const { clock, provider, calls } = await start({ concurrency: STEPS }, (_, entry) => (entry === 1 ? 50 : 0));
  await provider.pauseFor("10s");
  await clock.advance("9s");
  expect(calls).toEqual([]);
  await clock.advance("2500ms");
  expect(calls).toHaveLength(STEPS);
});

it("a step that hangs before its call does not hold up the others", { tags: "slow" }, async () => {
  const { clock, calls } = await start(BUCKET, (at, entry) => (at === 5 && entry === 2 ? 200_000 : 0));
  await clock.advance("3m");
  expect(calls).toHaveLength(STEPS - 1);
  await clock.advance("1m");
});

it("a refusal for one key does not hold back the steps of another", { tags: "slow" }, async () => {
  const { clock, provider, calls } = await start(
    BUCKET,
    () => 10,
    (at) => (at < 10 ? "paused" : "free"),
  );
  await provider.pauseFor("1h", { key: "paused" });
  await clock.advance("1m");
  expect(calls).toEqual(Array.from({ length: 10 }, (_, at) => 10 + at));
});

it("a closing worker starts none of them", { tags: "slow" }, async () => {
  const { clock, worker, startWorker, calls, entered } = await start(BUCKET, () => 5000);
  await clock.advance("12s");
  const before = entered();
  void worker.close();
  await clock.advance("20s");
  expect(entered()).toBe(before);
  startWorker();
  await clock.advance("3m");
  expect(calls).toHaveLength(STEPS);
});

it("a cancelled job starts none of them", async () => {
  const { clock, queue, job, entered } = await start(BUCKET, () => 5000);
  await clock.advance("12s");
  const before = entered();
  await queue.cancel(job.id);
  await clock.advance("20s");
  expect([entered(), await job.getState()]).toEqual([before, "dead"]);
});
