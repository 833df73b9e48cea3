/** Event IDs and the bounds of the change log, whose entries hold many events. */

import { Queue } from "bullmq";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { createBackend } from "../../../src/integrations/bullmq/index.ts";

function open(name: string) {
  const options = { connection: {}, streams: { events: { maxLen: 100 } } };
  const queue = new Queue(name, options, createBackend({ connection: "memory:change-log" }));
  onTestFinished(() => queue.close());
  const add = (count: number) => queue.addBulk(Array.from({ length: count }, () => ({ name: "a", data: {} })));
  const after = async (id: string) => (await queue.getBackend().readEvents(id, 1))?.[0]?.[1] ?? [];
  return { queue, add, after };
}

afterEach(() => void vi.useRealTimers());

it("resumes after any event", async () => {
  const { queue, add, after } = open("resume");
  await add(3);
  const custom = await queue.getBackend().publishEvent({ event: "mine" }, 100);
  await add(2);
  const all = await after("0");
  expect(all).toHaveLength(11);
  expect(all[6]).toEqual([custom, ["event", "mine"]]);
  for (const [at, [id]] of all.entries()) expect(await after(id)).toEqual(all.slice(at + 1));
});

it("keeps at least maxLen changes and trims older ones", { tags: "slow" }, async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  const { queue, add, after } = open("trim");
  await queue.waitUntilReady();
  for (let added = 20; added <= 600; added += 20) {
    vi.setSystemTime(Date.now() + 5);
    await add(20);
    const changes = (await after("0")).length / 2;
    expect(changes).toBeGreaterThanOrEqual(Math.min(added, 100));
    expect(changes).toBeLessThanOrEqual(220);
  }
  const all = await after("0");
  expect(await queue.trimEvents(50)).toBe(all.length - 80);
  expect(await after("0")).toEqual(all.slice(-80));
});
