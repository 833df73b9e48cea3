/** No count deletes a job that asked to be kept by `false` or an age. */

import { describe, expect, it } from "vitest";
import { defineQueue, type Retention } from "../../../../src/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { SimulatedMemory } from "../../../support/simulated-memory.ts";
import { retentionWorld } from "./retention-world.ts";

const RETENTIONS: [Retention, number][] = [
  [false, 1],
  [{ age: "1h" }, 1],
  [{ age: "1h", count: 3 }, 1],
  [{ age: "1h", count: 2 }, 0],
  [3, 0],
];

describe.each([
  ["complete", "removeOnComplete"],
  ["fail", "removeOnFail"],
] as const)("of jobs that %s", (name, option) => {
  it.each(RETENTIONS)("a count of 2 leaves those kept by %j at %i", async (retention, left) => {
    const { run, unmark, countLeft } = retentionWorld();
    const own = await run(name, 1, { [option]: retention });
    const earlier = await unmark(await run(name, 1, { [option]: retention }));
    const workers = await run(name, 1, {}, { [option]: retention });
    const pings = await run(name, 6, { [option]: 2 });
    const counts = await Promise.all([own, earlier, workers, pings].map(countLeft));
    expect(counts).toEqual([left, left, left, 2]);
  });

  it("a count spares one to which a worker of an earlier release gave an age, and that age ends", async () => {
    const { run, idle, unmark, countLeft } = retentionWorld();
    const aged = await unmark(await run(name, 1, {}, { [option]: { age: "1m" } }));
    await run(name, 4, { [option]: 2 });
    expect(await countLeft(aged)).toBe(1);
    await idle("2m");
    expect(await countLeft(aged)).toBe(0);
  });

  it("a count enforces an age that nothing else would, as the BullMQ backend leaves it", async () => {
    const { world, command, run, idle, unmark, countLeft } = retentionWorld();
    const over = await unmark(await run(name, 1, { [option]: { age: "10s" } }));
    const running = await unmark(await run(name, 1, { [option]: { age: "1m" } }));
    await command("DEL", "emq:{q}:expiry");
    await world.advance("10s");
    await run(name, 4, { [option]: 2 });
    expect([await countLeft(over), await countLeft(running)]).toEqual([0, 1]);
    await idle("2m");
    expect(await countLeft(running)).toBe(0);
  });

  it("two counts each trim behind more kept jobs than one call reads", async () => {
    const { queue, run, countLeft } = retentionWorld();
    const kept = await run(name, 80, { [option]: false });
    const orders: string[] = [];
    const pings: string[] = [];
    for (let round = 0; round < 8; round++) {
      orders.push(...(await run(name, 2, { [option]: { age: "1h", count: 6 } })));
      pings.push(...(await run(name, 2, { [option]: 1 })));
    }
    // The newest six were five orders and a ping.
    expect(await Promise.all([kept, orders, pings].map(countLeft))).toEqual([80, 5, 1]);
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it.each([
    { stock: 0, orders: 100, pings: 100, rounds: 6 },
    { stock: 0, orders: 200, pings: 20, rounds: 6 },
    { stock: 0, orders: 1000, pings: 1, rounds: 3 },
    { stock: 1500, orders: 0, pings: 5, rounds: 4 },
  ])("a count holds beside more kept jobs than its trims pass: %j", { tags: "slow" }, async (load) => {
    const { queue, run, countLeft } = retentionWorld();
    const kept = await run(name, load.stock, { [option]: false });
    const pings: string[] = [];
    for (let round = 0; round < load.rounds; round++) {
      kept.push(...(await run(name, load.orders, { [option]: { age: "30d" } })));
      pings.push(...(await run(name, load.pings, { [option]: 2 })));
    }
    expect(await Promise.all([kept, pings, pings.slice(-2)].map(countLeft))).toEqual([kept.length, 2, 2]);
    expect((await queue.doctor()).findings).toEqual([]);
  });

  it("two counts that are behind each keep their own jobs", async () => {
    const { run, countLeft } = retentionWorld();
    await run(name, 800, { [option]: false });
    const orders = await run(name, 8, { [option]: { age: "1h", count: 6 } });
    const pings = await run(name, 4, { [option]: 1 });
    expect(await Promise.all([orders, pings].map(countLeft))).toEqual([6, 1]);
  });

  it("a count that is behind keeps the newest jobs although later ones were removed", async () => {
    const { queue, run, countLeft } = retentionWorld();
    await run(name, 400, { [option]: false });
    const pings: string[] = [];
    const ping = async () => pings.push(...(await run(name, 1, { [option]: 3 })));
    for (let round = 0; round < 3; round++) await ping();
    for (const id of pings.splice(1)) await queue.remove(id);
    await ping();
    expect(await countLeft(pings)).toBe(2);
    for (let round = 0; round < 3; round++) await ping();
    expect(await Promise.all([pings, pings.slice(-3)].map(countLeft))).toEqual([3, 3]);
  });

  it("a damaged index stops no job from ending", async () => {
    const { command, run, countLeft } = retentionWorld();
    await run(name, 100, { [option]: false });
    for (const part of ["counted", "counted_dead"]) await command("SET", `emq:{q}:gindex:${part}`, "x");
    expect(await countLeft(await run(name, 1, { [option]: 3 }))).toBe(1);
    expect(await command("ZCARD", "emq:{q}:active")).toBe(0);
  });
});

it.each(RETENTIONS)("a count of 2 leaves the jobs that the queue keeps by %j at %i", async (retention, left) => {
  const { queue, run, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: retention });
  const stored = await run("complete", 1);
  await run("complete", 6, { removeOnComplete: 2 });
  expect(await countLeft(stored)).toBe(left);
});

it("a count deletes the jobs that it has spared once the queue no longer keeps them", async () => {
  const { queue, run, countLeft } = retentionWorld();
  await queue.setRetention({ removeOnComplete: false });
  const stored = await run("complete", 5);
  await run("complete", 4, { removeOnComplete: 2 });
  await queue.setRetention({ removeOnComplete: 2 });
  await run("complete", 1);
  expect(await countLeft(stored)).toBe(0);
});

it.each(["cancelled", "onDead"])("a count deletes a job that has held its lane once it ends: %s", async (end) => {
  const { queue, run, countLeft } = retentionWorld();
  await queue.setLimits({ lanes: { ordered: true } });
  const holders = await run("exhaust", 1, { lane: "a", attempts: 1 });
  holders.push(...(await run("exhaust", 1, { lane: "b", attempts: 1 })));
  await run("fail", 4, { removeOnFail: 2 });
  expect(await countLeft(holders)).toBe(2);
  if (end === "cancelled") await queue.cancel(holders[1]!);
  else await queue.setLimits({ lanes: { ordered: true, onDead: "continue" } });
  await run("complete", 1, { lane: "b" });
  await run("fail", 1, { removeOnFail: 2 });
  expect(await countLeft(holders.slice(1))).toBe(0);
});

describe("although no job dies", () => {
  it("a worker's count deletes the failures beyond it, except those that keep more by themselves", async () => {
    const { run, idle, countLeft } = retentionWorld();
    const own = [...(await run("fail", 1, { removeOnFail: 20_000 })), ...(await run("fail", 1, { removeOnFail: 500 }))];
    const kept = await run("fail", 1, {}, { removeOnFail: false });
    const counted = await run("fail", 1, {}, { removeOnFail: 20_000 });
    const failures = await run("fail", 120);
    await idle("1m", { removeOnFail: 5 });
    expect(await Promise.all([own, kept, counted, failures].map(countLeft))).toEqual([2, 1, 0, 5]);
  });

  it.each([
    [{ removeOnFail: 3 }, 3],
    [{ removeOnFail: false }, 8],
    [{}, 8],
  ])("the largest count of a definition applies: 2 beside %j leaves %i", async (opts, left) => {
    const { world, run, countLeft } = retentionWorld();
    const failures = await run("fail", 8);
    world.worker(defineQueue("q", { jobs: { a: { opts: { removeOnFail: 2 } }, b: { opts } } }), () => {});
    await world.advance("1m");
    expect(await countLeft(failures)).toBe(left);
  });

  it.each<[Retention, number, number[]]>([
    [true, 0.89, [1, 1, 1]],
    [true, 0.9, [1, 0, 0]],
    [{ age: "1h" }, 0.89, [1, 1, 1]],
    [{ age: "1h" }, 0.9, [1, 0, 1]],
    [false, 1, [1, 1, 1]],
  ])("a worker's %j on a server that is %d full leaves %j", async (removeOnFail, share, left) => {
    const { world, run, idle, countLeft } = retentionWorld();
    const own = await run("fail", 1, { removeOnFail: 5 });
    const old = await run("fail", 1);
    await world.advance("1h");
    const recent = await run("fail", 1);
    new SimulatedMemory(world.connection, EchoMQError).share = share;
    await idle("1m", { removeOnFail });
    expect(await Promise.all([own, old, recent].map(countLeft))).toEqual(left);
  });
});
