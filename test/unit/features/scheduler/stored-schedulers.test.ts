/** Protocol 3 repeats through the scheduler API. */

import { expect, it } from "vitest";
import { QueueCore } from "../../../../src/features/queue/queue.ts";
import { createTestPorts } from "../../../../src/integrations/testing/test-ports.ts";
import { EmbeddedEngine } from "../../../../src/storage/embedded/embedded-engine.ts";

async function setup() {
  const ports = createTestPorts();
  const engine = new EmbeddedEngine({ ports });
  const queue = new QueueCore("q", { engine, release: async () => {} }, { node: 1 });
  const dueAt = ports.clock.now() + 5123;
  await engine.command(["HSET", "emq:{q}:repeat:old", "every_ms", "500", "template", "1"]);
  await engine.command(["ZADD", "emq:{q}:repeat", String(dueAt), "old"]);
  return { queue, dueAt };
}

it("lists repeats among schedulers by next run time, across pages", async () => {
  const { queue, dueAt } = await setup();
  await queue.upsertJobScheduler("soon", { every: "1s" });
  await queue.upsertJobScheduler("late", { every: "1s", startDate: new Date(dueAt + 1000) });
  const first = await queue.getJobSchedulers({ limit: 2 });
  expect(first.schedulers).toMatchObject([{ id: "soon" }, { id: "old", facts: { every: 500, data: 1 } }]);
  const second = await queue.getJobSchedulers({ limit: 2, cursor: first.cursor });
  expect(second).toMatchObject({ schedulers: [{ id: "late" }], cursor: undefined });
});

it("reads, skips, previews, runs and removes a repeat", async () => {
  const { queue, dueAt } = await setup();
  const repeat = await queue.getJobScheduler("old");
  expect(await repeat?.skipNext()).toEqual(new Date(dueAt));
  expect(await repeat?.preview(2)).toEqual([new Date(dueAt + 500), new Date(dueAt + 1000)]);
  expect(await repeat?.runNow()).toMatchObject({ outcome: "added" });
  expect([await queue.removeJobScheduler("old"), await queue.removeJobScheduler("old")]).toEqual([true, false]);
  expect((await queue.getJobSchedulers()).schedulers).toEqual([]);
});
