/** Singleton jobs never overlap, whatever limit their lane has, and the lane gets that limit back after them. */

import { expect, it } from "vitest";
import type { Queue } from "../../../../src/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

const SINGLETON = { deduplication: { id: "acme", policy: "singleton" } } as const;

/** Each job takes a second. `peak` has the most jobs of each name that ran at once. */
function setup() {
  const world = openWorld({ checkedQueue: "q" });
  const queue = world.queue("q");
  const active: Record<string, number> = {};
  const peak: Record<string, number> = {};
  const work = () =>
    world.worker(
      "q",
      async ({ name, data }) => {
        active[name] = (active[name] ?? 0) + 1;
        peak[name] = Math.max(peak[name] ?? 0, active[name]);
        await new Promise<void>((resolve) => world.clock.after(1000, resolve));
        active[name]--;
        if (data === "fails") throw new Error("HTTP 503");
      },
      { concurrency: 20, attempts: 1 },
    );
  const addThree = async (name: string, data = "") => {
    for (let at = 0; at < 3; at++) await queue.add(name, data, name === "sync" ? SINGLETON : { lane: "acme" });
  };
  return { world, queue, lane: queue.lane("acme"), peak, work, addThree };
}

type Change = (lane: ReturnType<Queue["lane"]>) => Promise<unknown>;
const nothing: Change = () => Promise.resolve();

it.each<[string, Change, Change, number]>([
  ["set before them", (lane) => lane.limit(2), nothing, 2],
  ["set while they wait", nothing, (lane) => lane.limit(2), 2],
  ["changed while they wait", (lane) => lane.limit(5), (lane) => lane.limit(2), 2],
  ["lowered to 1 while they wait", (lane) => lane.limit(5), (lane) => lane.limit(1), 1],
  ["removed while they wait", (lane) => lane.limit(2), (lane) => lane.limit(null), 3],
  ["removed with the order", (lane) => lane.ordered(true), (lane) => lane.ordered(false), 3],
])("a limit that is %s applies after the last singleton job", async (_, before, meanwhile, mails) => {
  const { world, lane, peak, work, addThree } = setup();
  await before(lane);
  await addThree("sync");
  await meanwhile(lane);
  work();
  await world.clock.advance("2m");
  await addThree("mail");
  await world.clock.advance("2m");
  expect(peak).toEqual({ sync: 1, mail: mails });
  expect(await world.connection.command(["EXISTS", "emq:{q}:g:acme:exclusive", "emq:{q}:gimplicit"])).toBe(0);
});

it("a busy lane gets its limit back, and loses it again for retried singleton jobs", async () => {
  const { world, queue, lane, peak, work, addThree } = setup();
  await lane.limit(3);
  await addThree("sync", "fails");
  for (let at = 0; at < 20; at++) await addThree("mail");
  work();
  await world.clock.advance("40s");
  expect(peak).toEqual({ sync: 1, mail: 3 });
  expect(await queue.retryJobs({})).toBe(3);
  await world.clock.advance("2m");
  expect([peak["sync"], (await lane.status()).limit]).toEqual([1, 3]);
});
