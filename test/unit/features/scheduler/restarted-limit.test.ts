/** A new schedule counts its jobs from 0, which can exceed the total that `limit` was meant to be. */

import { expect, it, onTestFinished } from "vitest";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

/** Two of three instalments have been charged. */
async function setup() {
  const world = createTestWorld({ now: Date.parse("2030-03-01T00:00:30Z") });
  onTestFinished(() => world.close());
  const charges: string[] = [];
  world.worker("billing", (job) => void charges.push(job.id));
  const queue = world.queue("billing");
  const plan = (pattern: string, limit: number) => queue.upsertJobScheduler("plan", { pattern, limit });
  await plan("* * * * *", 3);
  await world.clock.advance("2m");
  const warnings = () => world.logger.lines.filter(({ level }) => level === "warn").map(({ message }) => message);
  return { world, plan, charges, warnings };
}

it("warns of a restarted limit, and its advice keeps the total", async () => {
  const { world, plan, charges, warnings } = await setup();
  await plan("5 * * * * *", 3);
  await plan("5 * * * * *", 1);
  await world.clock.advance("5m");
  expect(warnings()).toEqual([expect.stringMatching(/"plan" has a new schedule.*set its limit to 1\.$/)]);
  expect(charges).toHaveLength(3);
});

it.each([
  ["only the limit changes", "* * * * *", 5],
  ["the new limit is what was left", "5 * * * * *", 1],
])("does not warn if %s", async (_, pattern, limit) => {
  const { plan, warnings } = await setup();
  await plan(pattern, limit);
  expect(warnings()).toEqual([]);
});
