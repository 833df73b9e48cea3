/** With more lanes than the ring holds, every lane still gets its turn and no job is lost or repeated. */

import { expect, it, onTestFinished } from "vitest";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";
import { RING_MAX } from "../../../../src/transition/store/lanes/ring.ts";

it("serves lanes in turn across the overflow, and counts them through a pause and a drain", {
  tags: "slow",
}, async () => {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const queue = world.queue("mail");
  const lanes = Array.from({ length: RING_MAX + 6 }, (_, at) => `l${at}`);
  const [paused, drained] = lanes.slice(-2) as [string, string];
  const twice = lanes.slice(0, 5);
  await queue.addBulk([...lanes, ...twice].map((lane) => ({ name: "send", data: {}, opts: { lane } })));
  const pending = async () => (await queue.getOverview()).counts.pending;
  expect(await pending()).toBe(lanes.length + twice.length);
  await queue.lane(paused).pause();
  await queue.lane(drained).drain();
  const ran: unknown[] = [];
  world.worker("mail", ({ lane }) => void ran.push(lane), { concurrency: 100 });
  await world.clock.advance("1s");
  expect([ran, await pending()]).toEqual([[...lanes.slice(0, -2), ...twice], 1]);
  await queue.lane(paused).resume();
  await world.clock.advance("1s");
  expect([ran.at(-1), await pending()]).toEqual([paused, 0]);
});
