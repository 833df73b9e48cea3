/** A starting worker stores the declared limits that its queue lacks, and changes none. */

import { expect, it } from "vitest";
import type { LimitsChange } from "../../../../src/features/rate-limit/limits.ts";
import { defineQueue, EchoMQError } from "../../../../src/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { openWorld, warningsOf } from "../../../support/worlds/test-world.ts";

const RATE = { max: 7, duration: 3000 };
const OTHER = { max: 4, duration: 5000 };
const BUCKET = { ...RATE, algorithm: "bucket" } as const;

async function setup(limits: LimitsChange, stored: LimitsChange) {
  const world = openWorld();
  const definition = defineQueue("q", { jobs: { a: {}, b: {} }, limits });
  const queue = world.queue(definition);
  await queue.setLimits(stored);
  const start = () => world.worker(definition, definition.handlers({ a() {}, b() {} })).waitUntilReady();
  return { world, queue, start };
}

it.each<LimitsChange>([
  { concurrency: 3 },
  { rate: RATE },
  { maxWaiting: 40 },
  { lanes: { concurrency: 2, rate: RATE, maxWaiting: 9 } },
  { names: { a: RATE, b: OTHER } },
])("stores %j, and the next worker finds no difference", async (limits) => {
  const { world, queue, start } = await setup(limits, {});
  await start();
  expect(await queue.limits()).toMatchObject(limits);
  await start();
  expect(warningsOf(world, "differ")).toEqual([]);
});

it.each<[LimitsChange, LimitsChange, LimitsChange, string]>([
  [{ concurrency: 3, rate: RATE }, { concurrency: 8 }, { rate: RATE }, '"concurrency" is 8 instead of 3'],
  [{ concurrency: null }, { concurrency: 8 }, {}, "is 8 instead of unset"],
  [
    { lanes: { concurrency: 2, maxWaiting: 9 } },
    { lanes: { concurrency: 5 } },
    { lanes: { maxWaiting: 9 } },
    '"lanes.concurrency" is 5 instead of 2',
  ],
  [{ names: { a: RATE, b: RATE } }, { names: { a: OTHER } }, { names: { b: RATE } }, '"names.a" is 4 per 5000 ms'],
  [{ rate: RATE }, { rate: { ...RATE, duration: 9000 } }, {}, "is 7 per 9000 ms"],
  [{ rate: RATE }, { rate: BUCKET }, {}, "(bucket of 7) instead"],
  [{ rate: BUCKET }, { rate: { ...BUCKET, burst: 2 } }, {}, "(bucket of 2) instead"],
])("declared %j keeps the stored %j, adds %j and warns", async (limits, stored, added, warning) => {
  const { world, queue, start } = await setup(limits, stored);
  await start();
  const after = await queue.limits();
  expect([after, after]).toMatchObject([stored, added]);
  expect(warningsOf(world, "differ")).toEqual([expect.stringContaining(warning)]);
});

it.each<[LimitsChange, LimitsChange]>([
  [{ rate: { max: 7, duration: "3s" } }, { rate: RATE }],
  [{ rate: BUCKET }, { rate: { ...BUCKET, burst: 7 } }],
  [{ fairness: "jobs", rate: null, lanes: null, concurrency: 8 }, { concurrency: 8 }],
])("declared %j agrees with the stored %j, so a worker needs no right to write", async (limits, stored) => {
  const { world, start } = await setup(limits, stored);
  failCalls(world.connection, "act", { error: new EchoMQError("permission", "NOPERM") });
  await start();
  expect(warningsOf(world, "differ")).toEqual([]);
});

it("a worker that may not store a missing limit says who should", async () => {
  const { world, start } = await setup({ rate: RATE }, {});
  failCalls(world.connection, "act", { error: new EchoMQError("permission", "NOPERM") });
  await expect(start()).rejects.toMatchObject({
    code: "permission",
    message: expect.stringContaining("deploy script"),
  });
});
