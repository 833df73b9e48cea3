/** A handler that has returned for a blocked job is not called for it again. */

import { expect, it, onTestFinished } from "vitest";
import { defineQueue, type Step } from "../../../../../src/index.ts";
import { createTestWorld } from "../../../../../src/integrations/testing/index.ts";

const billing = defineQueue("billing", { workflows: { receipt: {} } });

/** Blocks a job whose handler reads a flag outside a step, skips its stored steps, and sends a mail. */
async function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const outside = { isOn: true, mails: 0, refunds: 0 };
  const steps = async (step: Step) => {
    await step.run("charge", () => {}, { undo: () => void outside.refunds++ });
    await step.sleep("pause", "1s");
    await step.sleep("later", "1h");
  };
  const start = (code: (step: Step) => Promise<unknown>) =>
    world.worker(billing, billing.handlers({ receipt: async (_, { step }) => void (await code(step as Step)) }));
  const worker = start(async (step) => (outside.isOn ? await steps(step) : outside.mails++));
  const queue = world.queue(billing);
  const { id } = await queue.add("receipt", {});
  await world.drain();
  outside.isOn = false;
  const pass = () => world.clock.advance("40s");
  await pass();
  return { world, outside, steps, start, worker, queue, id, pass, stored: () => queue.getJob(id) };
}

type Scene = Awaited<ReturnType<typeof setup>>;

it("stays blocked for the same reason, until a worker with matching code takes a try", async () => {
  const { outside, stored, start, steps, worker, pass } = await setup();
  expect(outside.mails).toBe(1);
  expect((await stored())?.blocked).toMatchObject({ reason: "step", expected: "charge" });
  await worker.close();
  start(steps);
  await pass();
  expect(await stored()).toMatchObject({ state: "scheduled", blocked: undefined });
});

it.each<[string, (scene: Scene) => Promise<unknown>]>([
  ["promoteJobs", ({ queue }) => queue.promoteJobs({ blocked: true })],
  ["promote", ({ queue, id }) => queue.promote(id)],
  ["fromStep", ({ queue, id }) => queue.retry(id, { fromStep: "pause" })],
  ["cancel", ({ queue, id }) => queue.cancel(id)],
])("runs once more after %s", async (_, act) => {
  const scene = await setup();
  await act(scene);
  await scene.pass();
  expect(scene.outside.mails).toBe(2);
});

it("does not take the start of another worker for an operator's try", async () => {
  const { world, outside, pass, stored } = await setup();
  const before = (await stored())!.attempts;
  world.worker("billing", { other() {} });
  await world.clock.advance(10);
  expect((await stored())!.attempts).toBeGreaterThan(before);
  await world.clock.advance("3m");
  await pass();
  expect(outside.mails).toBe(1);
});

it("is not repeated for a job that another worker has freed meanwhile", async () => {
  const { outside, stored, start, steps, worker, queue, id, pass } = await setup();
  await worker.pause();
  const other = start(steps);
  await pass();
  await other.close();
  worker.resume();
  await queue.promote(id);
  await pass();
  expect([outside.mails, (await stored())?.blocked?.message]).toEqual([1, expect.stringContaining("another worker")]);
});

it("is undone by a cancellation once its handler matches again", async () => {
  const { outside, queue, id, pass, stored } = await setup();
  outside.isOn = true;
  await queue.cancel(id);
  await pass();
  expect([outside.refunds, (await stored())?.cleanUp]).toEqual([1, "done"]);
});

it("also runs once if its version is too low", { tags: "slow" }, async () => {
  const { world, outside, start, worker, queue, id, pass } = await setup();
  await Promise.all([worker.close(), queue.remove(id, { force: true })]);
  const newer = start((step) => step.version(2).then(() => step.sleep("pause", "1s")));
  const job = await queue.add("receipt", {});
  await world.drain();
  await newer.close();
  outside.mails = 0;
  start(async () => outside.mails++);
  await pass();
  expect([outside.mails, (await queue.getJob(job.id))?.blocked?.reason]).toEqual([1, "version"]);
});
