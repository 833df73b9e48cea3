/** The known gap on the Guarantees page. The test asserts the right behaviour, and fails until the gap is closed. */

import { expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

it.fails("runs a retried add under one ID if it replaced a job that starts before the retry", async () => {
  const world = createTestWorld();
  const { connection } = world;
  const queue = new Queue("q", { connection, retryOnDisconnect: true });
  const ids: string[] = [];
  const worker = new Worker("q", ({ id }) => void ids.push(id), { connection });
  onTestFinished(async () => {
    await Promise.all([worker.close(), queue.close()]);
    await world.close();
  });
  const debounce = { id: "document", wait: 10 };
  const first = await queue.add("index", "old", { debounce });
  world.faults.dropNextReply({ command: "ADMIT" });
  const added = queue.add("index", "new", { debounce });
  await world.clock.advance("1s");
  await added;
  expect(ids).toEqual([first.id]);
});
