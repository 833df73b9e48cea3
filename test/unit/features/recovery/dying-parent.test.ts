/** A bulk retry of a child that has just died, started at every distance from its parent's refund. */

import { expect, it } from "vitest";
import type { Handler } from "../../../../src/features/worker/handler/handler-types.ts";
import { FlowFixture } from "../flow/flow-fixture.ts";

/** When the first shipment fails. */
const DEATH_MS = 100;

async function effectsOf({ far, gapMs, latencyMs }: { far: string; gapMs: number; latencyMs: number }) {
  const world = new FlowFixture();
  const effects: string[] = [];
  const order: Handler = async (_, { step, children }) => {
    await step.run("charge", () => {}, { undo: () => void effects.push("refund") });
    await children.run({ ship: { name: "ship", queueName: far, opts: { attempts: 1 } } });
  };
  let isDown = true;
  const ship: Handler = async () => {
    if (!isDown) return void effects.push("ship");
    isDown = false;
    await world.pause(DEATH_MS - world.elapsedMs);
    throw new Error("No carrier");
  };
  const slow = (ms: number) => Object.assign(world.otherEngine(), { latencyMs: ms });
  for (const queue of new Set(["p", far])) world.worker(queue, { order, ship }, { concurrency: 2 }, slow(1));
  const operator = world.openQueue(far, {}, slow(latencyMs));
  await world.queue("p").add("order", {});
  const retry = world.pause(DEATH_MS + gapMs).then(() => operator.retryJobs({ name: "ship" }));
  await world.advance(5000);
  await retry;
  return effects.join();
}

it.each([
  { far: "p", latencyMs: 0 },
  { far: "p", latencyMs: 1 },
  { far: "c", latencyMs: 0 },
  { far: "c", latencyMs: 1 },
])("ships no order that is refunded, with the child in $far and $latencyMs ms", { tags: "slow" }, async (scene) => {
  const outcomes = new Set<string>();
  for (let gapMs = -10; gapMs <= 25; gapMs++) outcomes.add(await effectsOf({ ...scene, gapMs }));
  expect([...outcomes]).toEqual(["refund"]);
});

it("retries the dead child of a blocked order, which then goes on", async () => {
  const world = new FlowFixture();
  const effects: string[] = [];
  let isDown = true;
  const order: Handler = async (_, { step, children }) => {
    await step.run("charge", () => {}, { undo: () => void effects.push("refund") });
    await children.run({ ship: { name: "ship", queueName: "p", opts: { attempts: 1 } } });
  };
  // A failure that is only returned blocks the order, instead of undoing it.
  world.worker("p", { order, ship: () => (isDown ? new Error("No carrier") : void effects.push("ship")) });
  const queue = world.queue("p");
  const job = await queue.add("order", {});
  await world.advance(1000);
  expect((await queue.getJob(job.id))?.blocked).toMatchObject({ reason: "failing" });
  isDown = false;
  expect(await queue.retryJobs({ name: "ship" })).toBe(1);
  await world.advance(700_000);
  expect([effects, await job.getState()]).toEqual([["ship"], "completed"]);
});
