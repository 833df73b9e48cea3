/** Schedulers after the server's clock is corrected backwards. */

import { expect, it, onTestFinished } from "vitest";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

const HOUR = 3_600_000;

function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const ids: string[] = [];
  const startWorker = () => world.worker("q", ({ id }) => void ids.push(id), { heartbeatInterval: "10s", lease: "1m" });
  return { world, queue: world.queue("q"), ids, startWorker };
}

it.each([{ every: "1m" }, { pattern: "* * * * *" }])("%j keeps running, under new job IDs", async (repeat) => {
  const { world, queue, ids, startWorker } = setup();
  await queue.upsertJobScheduler("s", repeat);
  startWorker();
  startWorker();
  await world.clock.advance("630s");
  world.clock.shift(-300_000);
  await world.clock.advance("10m");
  // The step is noticed when the next occurrence was due, and the schedule continues from there.
  expect(ids.length).toBeOneOf([19, 20]);
  expect(new Set(ids).size).toBe(ids.length);
});

it("a worker that starts after the step brings back every scheduler", async () => {
  const { world, queue, ids, startWorker } = setup();
  for (let at = 0; at < 120; at++) await queue.upsertJobScheduler(`s${at}`, { every: "1m" });
  world.clock.shift(-HOUR);
  startWorker();
  await world.clock.advance("61s");
  expect(ids).toHaveLength(120);
});

it.each([
  [1, 24],
  [5, 0],
])("after a step of %i h, a daily job that has run is next due %i h after that run", async (hours, dueHours) => {
  const { world, queue, ids, startWorker } = setup();
  world.clock.shift(24 * HOUR - 1000);
  await queue.upsertJobScheduler("s", { every: "24h" });
  const first = startWorker();
  await world.clock.advance("2s");
  await first.close();
  world.clock.shift(-hours * HOUR);
  startWorker();
  await world.clock.advance("1s");
  const { nextAt, lastSlotAt } = (await queue.getJobScheduler("s")).info;
  expect([ids.length, Number(nextAt) - Number(lastSlotAt)]).toEqual([1, dueHours * HOUR]);
});

it("keeps an occurrence skipped that a user skipped, with or without a step", async () => {
  const { world, queue, startWorker } = setup();
  const scheduler = await queue.upsertJobScheduler("s", { every: "10m" });
  for (const stepMs of [0, -HOUR]) {
    world.clock.shift(stepMs);
    startWorker();
    await world.clock.advance("1s");
    const skippedAt = await scheduler.skipNext();
    startWorker();
    await world.clock.advance("1s");
    expect(Number((await queue.getJobScheduler("s")).nextAt) - Number(skippedAt)).toBe(600_000);
  }
});
