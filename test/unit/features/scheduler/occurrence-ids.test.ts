/** An occurrence has one job ID, which no other occurrence has. */

import { expect, it, onTestFinished } from "vitest";
import { idTime } from "../../../../src/protocol/id.ts";
import { QUEUE, SchedulerWorld } from "./scheduler-world.ts";

const CRON = `emq:{${QUEUE}}:cron`;

function setup() {
  const world = new SchedulerWorld();
  onTestFinished(() => world.closeAll());
  return { world, command: (...parts: string[]) => world.engine.store.command(parts) };
}

it.each([{ every: "1m" }, { pattern: "* * * * *", jitter: "5s" }])(
  "keeps its ID when a failover undoes the firing of %j",
  async (repeat) => {
    const { world, command } = setup();
    await world.queue.upsertJobScheduler("bill", repeat);
    const score = (await command("ZSCORE", CRON, "bill")) as string;
    const record = (await command("HGETALL", `${CRON}:bill`)) as string[];
    const first = world.worker();
    await world.advance(66_000);
    await world.settle(first.close());
    await command("DEL", `${CRON}:bill`);
    await command("HSET", `${CRON}:bill`, ...record);
    await command("ZADD", CRON, score, "bill");
    world.worker({}, undefined, world.otherEngine(-5000));
    await world.advance(1000);
    const [run, rerun] = world.runs;
    expect([world.runs.length, rerun.id, idTime(run.id).getTime()]).toEqual([2, run.id, Number(score)]);
  },
);

it("differs between schedulers that fire together, also if they were stored without a suffix", async () => {
  const { world, command } = setup();
  const names = Array.from({ length: 200 }, (_, at) => `user-${at}`);
  for (const name of names) await world.queue.upsertJobScheduler(name, { every: "1m" });
  for (const name of names.slice(100)) await command("HDEL", `${CRON}:${name}`, "id_suffix");
  world.worker();
  world.worker({}, undefined, world.otherEngine());
  await world.advance(61_000);
  const counter = await command("HGET", "{emq}:ids", "schedulers");
  await world.advance(60_000);
  await world.queue.upsertJobScheduler("user-0", { every: "1m" });
  expect([world.runs.length, new Set(world.runs.map(({ id }) => id)).size]).toEqual([400, 400]);
  expect(await command("HGET", "{emq}:ids", "schedulers")).toBe(counter);
});

it("is generated if another scheduler's waiting job has it", async () => {
  const { world, command } = setup();
  for (const name of ["a", "b"]) {
    await world.queue.upsertJobScheduler(name, { every: "1m" });
    await command("HSET", `${CRON}:${name}`, "id_suffix", "7");
  }
  world.keeper();
  await world.advance(61_000);
  expect(await world.waitingSlots()).toEqual([60_000, 60_000]);
});

it("differs between two runs at the same time by different rules", async () => {
  const { world } = setup();
  world.worker();
  for (const every of ["1h", "2h"]) {
    await world.queue.upsertJobScheduler("s", { every, immediately: true });
    await world.advance(0);
  }
  await world.advance(100);
  expect(new Set(world.runs.map(({ id }) => id)).size).toBe(2);
});
