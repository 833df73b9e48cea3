/** A test world has a history of its own. */

import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { defineQueue } from "../../../../src/index.ts";
import { checkFaults, type FaultScenario } from "../../../../src/integrations/testing/index.ts";
import { tempFolder } from "../../../support/temp-folder.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";
import { createFakes, failureOf } from "./check/scenarios.ts";

const billing = defineQueue("billing", { workflows: { bill: {} }, history: { age: "20d" } });

it("worlds share no rows, and leave the variable's database alone", async () => {
  const file = join(tempFolder(), "real.db");
  vi.stubEnv("ECHOMQ_HISTORY", `sqlite:${file}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const [world, other] = [openWorld(), openWorld()];
  world.worker(billing, () => 1, { workflowHistory: false });
  const queue = world.queue(billing);
  await queue.add("bill", {}, { jobId: "march" });
  await world.advance("5s");
  expect(await queue.getHistoryHealth()).toMatchObject({ waitingCount: 0 });
  expect([await queue.getState("march"), await world.queue("billing").getState("march")]).toEqual([
    "completed",
    "completed",
  ]);
  expect([await other.queue(billing).getState("march"), existsSync(file)]).toEqual(["absent", false]);
});

it("a month passes in few calls, and rows expire on virtual time", async () => {
  const world = openWorld();
  world.worker(billing, () => 1, { workflowHistory: false });
  const queue = world.queue(billing);
  await queue.add("bill", {}, { jobId: "early" });
  await queue.add("bill", {}, { jobId: "late", delay: "29d" });
  const spies = [vi.spyOn(world.connection, "act"), vi.spyOn(world.connection, "command")];
  await world.advance("30d");
  expect(spies[0]!.mock.calls.length + spies[1]!.mock.calls.length).toBeLessThan(10_000);
  expect([await queue.getState("early"), await queue.getState("late")]).toEqual(["absent", "completed"]);
});

const charging =
  (hasKey: boolean): FaultScenario =>
  async (world, tools) => {
    const { pay, paid } = createFakes(tools);
    const handlers = billing.handlers({
      bill: (job, { step }) => step.run("charge", () => pay.charge(30, hasKey ? job.id : undefined)),
    });
    world.worker(billing, handlers, { workflowHistory: false });
    const queue = world.queue(billing);
    const { id } = await queue.add("bill", {});
    await world.drain({ scheduled: true });
    assert.equal(paid(), 30);
    assert.deepEqual(
      (await queue.getEndings(id)).map(({ ending }) => ending),
      ["completed"],
    );
  };

it("checkFaults passes a correct program with history, and fails a wrong one", { tags: "slow" }, async () => {
  await checkFaults(charging(true));
  expect(await failureOf(charging(false))).toMatchObject({ code: "fault_found", cause: { actual: 60 } });
});
