/** How an ordinary test world waits: for real I/O, through idle time, and for an inline job's step. */

import { setTimeout as realWork } from "node:timers/promises";
import { expect, it, vi } from "vitest";
import { defineQueue } from "../../../../src/index.ts";
import { createTestWorld, VIRTUAL_EPOCH_MS } from "../../../../src/integrations/testing/index.ts";
import { throwing } from "../../../support/errors.ts";
import { jobs, shop } from "./check/scenarios.ts";

it("advance waits for real I/O, and ends exactly at its time", async () => {
  await using world = createTestWorld();
  const bill = vi.fn(async () => {
    const startedAt = world.clock.now();
    await realWork(100);
    return world.clock.now() - startedAt;
  });
  world.worker(jobs, bill);
  for (const delay of ["1m", "2h"] as const) await world.queue(jobs).add("bill", {}, { delay, timeout: "1s" });
  await world.advance("1h");
  expect(bill).toHaveBeenCalledOnce();
  expect(bill).toHaveResolvedWith(0);
  expect(await world.drain()).toEqual({ completed: 1, failed: [] });
  expect(world.clock.now()).toBe(VIRTUAL_EPOCH_MS + 3_600_000);
});

it("advance moves a world without timers, and skips an idle worker's polls", async () => {
  await using world = createTestWorld();
  await world.advance(5);
  expect(world.clock.now()).toBe(VIRTUAL_EPOCH_MS + 5);
  world.worker(jobs, () => {});
  const act = vi.spyOn(world.connection, "act");
  await world.advance("1d");
  expect(act.mock.calls.length).toBeLessThan(500);
});

it("skips the idle time before a first cron job", async () => {
  await using world = createTestWorld();
  const ranAt: number[] = [];
  world.worker(jobs, () => void ranAt.push(world.clock.now()));
  await world.queue(jobs).upsertJobScheduler("monthly", { pattern: "0 6 3 * *" }, { name: "bill", data: {} });
  const act = vi.spyOn(world.connection, "act");
  await world.clock.advance("3d");
  expect(ranAt).toEqual([expect.closeTo(Date.parse("2024-07-03T06:00Z"), -3)]);
  expect(act.mock.calls.length).toBeLessThan(500);
});

it("logs a handler's error, as a worker without listeners does", async () => {
  await using world = createTestWorld();
  world.worker(jobs, throwing(new Error("HTTP 400")));
  await world.queue(jobs).add("bill", {});
  await world.advance("5m");
  expect(world.logger.messages("warn").join()).toContain("HTTP 400");
});

it("an inline addAndWait rejects with a step's error, unless the test advances to the retry", async () => {
  await using world = createTestWorld({ inline: true, patience: 300 });
  const call = ({ attempt }: { attempt: number }) => (attempt === 1 ? Promise.reject(new Error("HTTP 400")) : "done");
  world.worker(shop, shop.handlers({ order: (_job, { step }) => step.run("call", call) }));
  await expect(world.queue(shop).addAndWait("order", {})).rejects.toThrow("HTTP 400");
  const result = world.queue(shop).addAndWait("order", {});
  await world.advance(1);
  await realWork(400);
  await world.advance("20s");
  expect(await result).toBe("done");
});

it("an inline addAndWait rejects with the error of a grandchild's step, and not with another job's", async () => {
  await using world = createTestWorld({ inline: true, patience: 300 });
  const tree = defineQueue("tree", { workflows: { root: { ifExhausted: "block" }, child: { ifExhausted: "block" } } });
  world.worker(shop, shop.handlers({ order: (job, { step }) => step.run("call", throwing(new Error(job.id))) }));
  world.worker(
    tree,
    tree.handlers({
      root: (_job, { step }) => step.call("child", tree.job("child", {})),
      child: (_job, { step }) => step.call("order", shop.job("order", {})),
    }),
  );
  await world.queue(shop).add("order", {});
  const error = await world
    .queue(tree)
    .addAndWait("root", {})
    .catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ message: (await world.added(shop))[1]!.id });
});

it("skips the polls while a workflow sleeps", async () => {
  await using world = createTestWorld();
  world.worker(shop, shop.handlers({ order: (_job, { step }) => step.sleep("review", "3h") }));
  const { id } = await world.queue(shop).add("order", {});
  const act = vi.spyOn(world.connection, "act");
  await world.waitForState(id, "completed");
  expect(act.mock.calls.length).toBeLessThan(100);
});

it("a world runs under fake timers, and still reports a handler that hangs", async () => {
  vi.useFakeTimers();
  try {
    await using world = createTestWorld({ patience: "20ms" });
    world.worker("mail", ({ name }) => (name === "hang" ? new Promise(() => {}) : undefined));
    const queue = world.queue("mail");
    await queue.add("tips", {}, { delay: "3d" });
    expect(await world.drain({ scheduled: true })).toMatchObject({ completed: 1 });
    await queue.add("hang", {});
    await expect(world.drain()).rejects.toThrow("is still running");
  } finally {
    vi.useRealTimers();
  }
});
