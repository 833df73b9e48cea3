/** A running workflow survives the adoption of a definition and its rollback, as docs/guide/queues-by-name.md says. */

import { expect, it } from "vitest";
import { defineQueue, type Step, typed } from "../../../src/index.ts";
import { createTestWorld } from "../../../src/integrations/testing/index.ts";

it("an order starts by name, continues under a definition, and completes after a rollback", async () => {
  await using world = createTestWorld();
  let charges = 0;
  async function order(_job: unknown, { step }: { step: Step }) {
    await step.run("charge", () => ++charges);
    await step.wait("packed");
    await step.wait("collected");
    return "shipped";
  }
  const queue = world.queue("orders");
  const job = await queue.add("order", {}, { keepResult: "1m" });
  async function runUntilWaitingFor(message: string, worker: { close(): Promise<void> }) {
    await world.drain();
    expect((await queue.getSteps(job.id)).at(-1)).toMatchObject({ name: message });
    await worker.close();
    await queue.send(job.id, message);
  }

  await runUntilWaitingFor("packed", world.worker("orders", { order }));

  const orders = defineQueue("orders", { workflows: { order: { messages: { packed: typed(), collected: typed() } } } });
  await runUntilWaitingFor("collected", world.worker(orders, orders.handlers({ order })));

  world.worker("orders", { order });
  await world.drain();
  expect(await job.result()).toBe("shipped");
  expect(charges).toBe(1);
});
