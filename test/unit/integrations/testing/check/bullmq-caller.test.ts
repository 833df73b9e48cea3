/**
 * A check never passes for a BullMQ worker, whose processor gets no faults.
 *
 * @module-tag slow
 */

import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { expect, it } from "vitest";
import { createBackend } from "../../../../../src/integrations/bullmq/index.ts";
import { checkFaults, type FaultScenario } from "../../../../../src/integrations/testing/index.ts";
import { billing, failureOf } from "./scenarios.ts";

const REFUSAL = { code: "uncheckable", message: expect.stringContaining("cannot check BullMQ's workers") };

/** Runs one job in a BullMQ worker. */
async function runInBullMQ(processor: () => Promise<unknown>): Promise<void> {
  const backend = createBackend({ connection: "memory:" });
  const queue = new Queue("fault-check", { connection: {} }, backend);
  const worker = new Worker("fault-check", processor, { connection: {} }, backend);
  const completed = new Promise((resolve) => worker.once("completed", resolve));
  await queue.add("mail", {}, { removeOnComplete: true });
  await completed;
  await Promise.all([worker.close(), queue.close()]);
}

it("refuses a scenario whose only worker is BullMQ's", async () => {
  expect(await failureOf(() => runInBullMQ(async () => {}))).toMatchObject(REFUSAL);
});

it("says the same if an assertion fails, because drain does not wait for BullMQ", async () => {
  expect(await failureOf(() => assert.fail("no mail"))).toMatchObject({ ...REFUSAL, cause: { message: "no mail" } });
});

it("refuses a BullMQ worker that calls a service, beside a handler that passes", async () => {
  const scenario: FaultScenario = async (world, tools) => {
    const send = tools.service("send", async () => {});
    await billing(({ pay }, id) => pay.charge(30, id))(world, tools);
    await runInBullMQ(async () => {
      await setImmediate();
      await send();
    });
  };
  expect(await failureOf(scenario)).toMatchObject(REFUSAL);
});

it("refuses a BullMQ worker on the world's connection that calls no service, but not a BullMQ queue", async () => {
  const beside =
    (open: (backend: ReturnType<typeof createBackend>) => Queue | Worker): FaultScenario =>
    async (world, tools) => {
      await open(createBackend({ connection: world.connection })).close();
      await billing(({ pay }, id) => pay.charge(30, id))(world, tools);
    };
  const only = "error at bill/pay.charge";
  const worker = beside((backend) => new Worker("mail", async () => {}, { connection: {} }, backend));
  expect(await failureOf(worker, { only })).toMatchObject(REFUSAL);
  await checkFaults(
    beside((backend) => new Queue("mail", { connection: {} }, backend)),
    { only },
  );
});
