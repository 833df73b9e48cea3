/** A sandbox changes only its own copy of the journal, yet its worker must know whether the job has an undo. */

import { expect, it, onTestFinished } from "vitest";
import type * as Testing from "../../../../src/integrations/testing/index.ts";
import { writeModule } from "./sandboxed.ts";

const { createRequire } = process.getBuiltinModule("node:module");
const { createTestWorld } = createRequire(import.meta.url)("echomq/testing") as typeof Testing;

/** The job's name says where it fails. Its last try says so in its error. */
const SOURCE = `
export default async (job, { step }) => {
  const isLastRun = job.isLastAttempt;
  const down = (isLast) => { throw new Error(isLast ? "the last try" : "HTTP 503"); };
  await step.run("charge", () => {}, job.data.hasUndo ? { undo() {} } : {});
  // A first run takes the time from the sandbox's real clock, and a later one from the store.
  if (job.name === "step") await step.sleep("review", "1s");
  if (job.name === "step") await step.run("ship", ({ isLastAttempt }) => down(isLastAttempt));
  if (job.name === "crash") process.exit(1);
  down(isLastRun);
};`;

it.for([
  ["step", "the last try", "expired"],
  ["handler", "the last try", "expired"],
  ["crash", "sandbox", "crashed"],
] as const)("after a day of failures in its %s, only a job without an undo is dead", { tags: "slow" }, async (row) => {
  const [name, error, stopped] = row;
  const world = createTestWorld({ patience: "30s" });
  onTestFinished(() => world.close());
  world.worker("q", writeModule(SOURCE) as never, { sandbox: "thread", heartbeatInterval: "1m" });
  const queue = world.queue("q");
  const options = name === "crash" ? { attempts: 2 } : {};
  const jobs = [await queue.add(name, { hasUndo: false }, options), await queue.add(name, { hasUndo: true }, options)];
  // The sandbox runs in real time, so each turn waits for it.
  async function afterTries() {
    await world.advance("10m");
    await world.drain();
    return await Promise.all(jobs.map(({ id }) => queue.getJob(id)));
  }
  await expect.poll(async () => (await afterTries()).every((job) => job?.blocked ?? job?.state === "dead")).toBe(true);
  world.clock.shift(22 * 3_600_000);
  await expect.poll(afterTries).toMatchObject([
    { state: "dead", lastError: expect.stringContaining(error) },
    { state: "scheduled", blocked: { stopped } },
  ]);
});
