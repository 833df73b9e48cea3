/** What a call leaves behind if it is aborted while it runs. */

import { expect, it } from "vitest";
import { z } from "zod";
import { exportQueues, importQueues, type Queue, type SliceOptions } from "../../../src/index.ts";
import { checkInvariants } from "../../../src/integrations/testing/index.ts";
import { openWorld } from "../../support/worlds/test-world.ts";

const COUNT = 450;
const reason = new Error("The caller has given up");

async function filled(opts = {}) {
  const world = openWorld();
  const queue = world.queue("q");
  await queue.addBulk(Array.from({ length: COUNT }, (_, data) => ({ name: "job", data, opts })));
  return { world, queue };
}

it.for<[string, object, (queue: Queue, options: SliceOptions) => Promise<number>]>([
  ["removeJobs", {}, (queue, options) => queue.removeJobs({ state: "pending" }, options)],
  ["cancelJobs", { lane: "acme" }, (queue, options) => queue.cancelJobs({ lane: "acme" }, options)],
  ["promoteJobs", { delay: "1h" }, (queue, options) => queue.promoteJobs({}, options)],
  ["clean", {}, (queue, options) => queue.clean({ state: "pending", ...options })],
  ["drain", {}, (queue, options) => queue.drain(options)],
])("%s stops between batches, and a second call does the rest", async ([, opts, act]) => {
  const { world, queue } = await filled(opts);
  const controller = new AbortController();
  let done = 0;
  const onProgress = (count: number) => {
    done = count;
    if (count > 0) controller.abort(reason);
  };
  await expect(act(queue, { signal: controller.signal, onProgress })).rejects.toBe(reason);
  await world.clock.settle();
  expect(done).toBeLessThan(COUNT);
  expect(await checkInvariants(world.connection, "q")).toEqual([]);
  expect(await act(queue, {})).toBe(COUNT - done);
});

it("addBulk stores nothing if it is aborted during validation, and holds up no later add", async () => {
  const controller = new AbortController();
  const schema = z.number().refine(() => {
    controller.abort(reason);
    return new Promise(() => {});
  });
  const queue = openWorld().queue("q", { schemas: { slow: schema, quick: z.number() } });
  const adding = queue.addBulk(
    [
      { name: "quick", data: 1 },
      { name: "slow", data: 2 },
    ],
    { signal: controller.signal },
  );
  await expect(adding).rejects.toBe(reason);
  await queue.add("quick", 3);
  expect(await queue.count()).toBe(1);
});

it("addBulk finishes once it has begun to store", async () => {
  const { world, queue } = await filled();
  const controller = new AbortController();
  const outage = world.faults.outage();
  const adding = queue.addBulk([{ name: "job", data: 0 }], { signal: controller.signal });
  await world.clock.settle();
  controller.abort(reason);
  outage.end();
  expect(await adding).toMatchObject([{ outcome: "added" }]);
});

it("addBulk stores nothing if the queue closes while it reads a stream", async () => {
  const { world, queue } = await filled();
  async function* items() {
    yield { name: "job", data: 0 };
    await queue.close();
  }
  await expect(queue.addBulk(items())).rejects.toMatchObject({ code: "closed" });
  expect(await world.queue("q").count()).toBe(COUNT);
});

it("a read and a wait end at once during an outage", async () => {
  const { world, queue } = await filled();
  const controller = new AbortController();
  const { signal } = controller;
  world.faults.outage();
  const calls = [queue.searchJobs({}, { signal }), queue.result("order", { signal }), queue.waitUntilReady({ signal })];
  await world.clock.settle();
  controller.abort(reason);
  for (const call of calls) await expect(call).rejects.toBe(reason);
});

it("an import whose source stalls can be aborted, and then resumed", async () => {
  const chunks = await Array.fromAsync(exportQueues({ connection: (await filled()).world.connection }));
  const { connection } = openWorld();
  const controller = new AbortController();
  async function* stalling() {
    yield chunks[0]!;
    controller.abort(reason);
    await new Promise(() => {});
  }
  await expect(importQueues(stalling(), { connection, signal: controller.signal })).rejects.toBe(reason);
  expect(await importQueues(chunks, { connection })).toMatchObject({ jobs: COUNT });
});

it("a loop that removes the jobs that it reads misses none", async () => {
  const { queue } = await filled();
  for await (const { id } of queue.searchJobs({ state: "pending" })) await queue.remove(id);
  expect(await queue.count()).toBe(0);
});
