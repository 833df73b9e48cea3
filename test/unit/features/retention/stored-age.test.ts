/** A queue's stored age applies to the jobs that it already keeps. */

import { expect, it } from "vitest";
import type { Retention } from "../../../../src/index.ts";
import { retentionWorld } from "./retention-world.ts";

it.each<[Retention, Retention | null, number]>([
  [1000, { age: "1m" }, 0],
  [false, { age: "1m" }, 0],
  [{ age: "1h" }, { age: "1m" }, 0],
  [{ age: "1m" }, { age: "1h" }, 60],
  [{ age: "1m" }, false, 60],
  [{ age: "1m" }, 1000, 60],
  [{ age: "1m" }, null, 0],
  [{ age: "1m" }, true, 0],
  [{ age: "1h" }, null, 60],
])("a change from %j to %j leaves %i of 60 jobs on an idle queue", async (before, after, left) => {
  const { world, queue, work, run, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: before });
  const ids = await run("complete", 60);
  work();
  await world.advance("30s");
  await queue.setRetention({ removeOnComplete: after });
  await world.advance("20s");
  expect(await countLeft(ids)).toBe(60);
  await world.advance("3m");
  expect([await countLeft(ids), (await queue.doctor()).findings]).toEqual([left, []]);
});

it("a raised age saves the jobs that are already due, and counts from their completion", async () => {
  const { world, queue, run, idle, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: { age: "1m" } });
  const ids = await run("complete", 60);
  await world.advance("5m");
  await queue.setRetention({ removeOnComplete: { age: "10m" } });
  await idle("290s");
  expect(await countLeft(ids)).toBe(60);
  await idle("1m");
  expect(await countLeft(ids)).toBe(0);
});

it("an age that is raised and lowered again between two sweeps applies to the jobs of that time", async () => {
  const { world, queue, work, run, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: { age: "2m" } });
  await run("complete", 1);
  work();
  await world.advance("30s");
  await queue.setRetention({ removeOnComplete: { age: "1h" } });
  const { id } = await queue.add("complete", {});
  await world.advance(1);
  await queue.setRetention({ removeOnComplete: { age: "2m" } });
  await world.advance("5m");
  expect(await countLeft([id])).toBe(0);
});

it.each<Retention>([false, 500, { age: "1h" }])(
  "it spares jobs that their own or a worker's %j keeps",
  async (keep) => {
    const { queue, run, idle, unmark, countLeft } = retentionWorld();
    const ids = [
      ...(await run("complete", 1, { removeOnComplete: keep })),
      ...(await unmark(await run("complete", 1, { removeOnComplete: keep }))),
      ...(await run("complete", 1, {}, { removeOnComplete: keep })),
      ...(await run("fail", 1, {}, { removeOnFail: keep })),
    ];
    await queue.setRetention({ removeOnComplete: { age: "1s" } });
    await idle("1m");
    expect(await countLeft(ids)).toBe(4);
  },
);

it("it applies to the jobs of an earlier release, unless the worker's own option may have kept them", async () => {
  const { queue, run, idle, unmark, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: 1000 });
  const [earlier, later] = [await unmark(await run("complete", 1)), await run("complete", 1)];
  await queue.setRetention({ removeOnComplete: { age: "1s" } });
  await idle("1m", { removeOnComplete: false });
  await idle("1m", { jobOptions: { complete: { removeOnComplete: 5 } } });
  expect([await countLeft(earlier), await countLeft(later)]).toEqual([1, 0]);
  await idle("1m", { removeOnComplete: true });
  expect(await countLeft(earlier)).toBe(0);
});
