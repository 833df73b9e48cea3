/** The embedded engine cannot measure its memory, so it keeps 10,000 failures and logs the recent ones that go. */

import { expect, it, onTestFinished } from "vitest";
import { createMinter } from "../../../../src/index.ts";
import { createTestWorld } from "../../../../src/integrations/testing/index.ts";

async function setup() {
  const world = createTestWorld();
  onTestFinished(() => world.close());
  const mint = createMinter({ node: 1, clock: Date.now });
  const entries = Array.from({ length: 10_000 }, () => [String(world.clock.now() - 1), mint("JOB")]);
  await world.connection.command(["ZADD", "emq:{q}:dead", ...entries.flat()]);
  const logged: unknown[] = [];
  const warn = (_: string, fields = {}) => void (fields["code"] === "FAILURES_DELETED" && logged.push(fields["jobs"]));
  const logger = { debug() {}, info() {}, warn, error() {} };
  const worker = world.worker("q", () => Promise.reject(new Error("HTTP 503")), { logger, attempts: 1 });
  const queue = world.queue("q");
  const fail = async (length: number, ms = 1000) => {
    await queue.addBulk(Array.from({ length }, () => ({ name: "send", data: {} })));
    await world.clock.advance(ms);
  };
  return { world, worker, fail, logged };
}

it("logs at once, then sums up ten minutes, and reports the rest when the worker closes", async () => {
  const { world, worker, fail, logged } = await setup();
  await fail(3);
  await fail(4);
  await fail(1);
  expect(logged).toEqual([3]);
  await world.clock.advance("10m");
  expect(logged).toEqual([3, 5]);
  await fail(2, 10);
  await worker.close();
  expect(logged).toEqual([3, 5, 2]);
});

it("does not log a failure that is over a week old", async () => {
  const { world, fail, logged } = await setup();
  const [oldest = ""] = (await world.connection.command(["ZRANGE", "emq:{q}:dead", "0", "0"])) as string[];
  await world.connection.command(["ZADD", "emq:{q}:dead", String(world.clock.now() - 7 * 86_400_000), oldest]);
  await fail(1);
  expect(logged).toEqual([]);
  await fail(1);
  expect(logged).toEqual([1]);
});

it("stops sparing failures at the allowance, if no worker renews it", async () => {
  const { world, fail, logged } = await setup();
  await world.connection.command(["HSET", "emq:{q}:metrics:failed", "allowed", "10002"]);
  await fail(5);
  expect([await world.connection.command(["ZCARD", "emq:{q}:dead"]), logged]).toEqual([10_002, [3]]);
});

it("keeps 10,000 failures beside the cancelled jobs when it gives up the week", async () => {
  const { connection } = (await setup()).world;
  const cancelled = createMinter({ node: 2, clock: Date.now })("JOB");
  for (const set of ["dead", "gindex:cancelled"])
    await connection.command(["ZADD", `emq:{q}:${set}`, "9e12", cancelled]);
  expect(await connection.act("DTRIM", ["emq:{q}:", "emq:{q}:dead"], ["trim"])).toEqual([0, 0]);
});
