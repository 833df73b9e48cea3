/** Why and for how long a lane waits whose next job must stay in place. */

import { expect, it } from "vitest";
import { problemFixture } from "../health/problem-fixture.ts";

const HOUR_MS = 3_600_000;

async function setup() {
  const fixture = problemFixture();
  const { queue, add, start, advance } = fixture;
  await queue.setLimits({ names: { sms: { max: 1, duration: "1h" } } });
  const worker = start({ sms() {}, mail() {} });
  await add(3, "sms", () => ({ lane: "acme" }));
  await advance(2500);
  return { ...fixture, worker, status: () => queue.lane("acme").status() };
}

it("a lane waits for as long as the rate of its next job's name", async () => {
  const { status, cli, queue } = await setup();
  const { rateLimitedMs } = await status();
  expect(await status()).toMatchObject({ heldBy: "rate", limitedName: "sms", runnable: 0 });
  expect(rateLimitedMs / HOUR_MS).toBeCloseTo(1, 1);
  expect(await queue.topLanes()).toContainEqual(expect.objectContaining({ lane: "acme", rateLimitedMs }));
  expect((await cli("lanes", "work")).out).toMatch(/rate-limited for 3\d{3}s by the job name "sms"/);
});

it("without a worker, it waits until that rate opens", async () => {
  const { status, worker, advance } = await setup();
  await worker.close();
  await advance("30m");
  expect(await status()).toMatchObject({ heldBy: "rate", limitedName: "sms", runnable: 0 });
  expect((await status()).rateLimitedMs / HOUR_MS).toBeCloseTo(0.5, 1);
  await advance("40m");
  expect(await status()).toMatchObject({ heldBy: undefined, runnable: 2 });
});

it.each(["the rate is removed", "another job comes first"])("it no longer waits once %s", async (change) => {
  const { status, worker, advance, queue } = await setup();
  await worker.close();
  if (change === "the rate is removed") await queue.setLimits({ names: { sms: null } });
  else await queue.add("mail", {}, { lane: "acme", lifo: true });
  await advance("2s");
  expect((await status()).heldBy).toBeUndefined();
  expect(await status()).not.toHaveProperty("limitedName");
});

it("a pause comes before that rate", async () => {
  const { status, queue } = await setup();
  await queue.lane("acme").pause();
  expect((await status()).heldBy).toBe("paused");
});

it("a lane that a bulk action halts is not rate-limited", async () => {
  const { queue, world, add, start, advance } = problemFixture();
  await add(2, "sms", () => ({ lane: "acme" }));
  await world.connection.command(["ZADD", "emq:{work}:halts", String(world.clock.now() + HOUR_MS), "halt\0acme\0"]);
  start({ sms() {} });
  await advance(50);
  expect(await queue.lane("acme").status()).toMatchObject({ heldBy: "halt", depth: 2 });
});
