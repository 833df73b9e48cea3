/** How many jobs each worker runs. */

import { expect, it } from "vitest";
import { EchoMQError } from "../../../../src/index.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { pageOf } from "../../integrations/dashboard/page-of.ts";
import { problemFixture } from "../health/problem-fixture.ts";

async function setup(jobs: number, ...concurrencies: number[]) {
  const fixture = problemFixture();
  const { queue, add, start, sleep, advance } = fixture;
  await add(jobs, "call");
  for (const concurrency of concurrencies) start({ call: () => sleep(2000) }, { concurrency });
  await advance(100);
  const loads = async () => (await queue.workers()).map(({ active, concurrency }) => `${active} of ${concurrency}`);
  return { ...fixture, loads: async () => (await loads()).sort() };
}

it("is right as soon as its jobs start and end, long before its next report", async () => {
  const { loads, advance, world } = await setup(7, 5, 3);
  expect(await loads()).toEqual(["2 of 3", "5 of 5"]);
  expect(await pageOf(world, undefined).get("workers")).toMatchObject({
    rows: expect.arrayContaining([expect.objectContaining({ active: 5 }), expect.objectContaining({ active: 2 })]),
  });
  await advance(2000);
  expect(await loads()).toEqual(["0 of 3", "0 of 5"]);
});

it("leaves out the jobs that it has prefetched", async () => {
  const { loads, advance, world, queue } = await setup(2, 1);
  const [{ id: owner } = { id: "" }] = await queue.workers();
  await world.connection.command(["ZADD", "emq:{work}:active", "9000000000000", "ahead"]);
  await world.connection.command(["HSET", "emq:{work}:job:ahead", "owner", owner]);
  expect(await loads()).toEqual(["1 of 1"]);
  await advance(4000);
});

it("is the reported one if the jobs are too many to count", { tags: "slow" }, async () => {
  const { loads, advance } = await setup(501, 600);
  expect(await loads()).toEqual(["0 of 600"]);
  await advance(2000);
});

it("is the reported one beside a damaged job", async () => {
  const { loads, advance, world } = await setup(1, 5);
  await world.connection.command(["ZADD", "emq:{work}:active", "9000000000000", "damaged"]);
  await world.connection.command(["SET", "emq:{work}:job:damaged", "oops"]);
  expect(await loads()).toEqual(["0 of 5"]);
  await advance(2000);
});

it("is the reported one for a user who may not read jobs", async () => {
  const { loads, advance, world } = await setup(1, 5);
  failCalls(world.connection, "command", {
    error: new EchoMQError("permission", "denied"),
    only: (command) => command[0] === "ZRANGE",
    times: 1,
  });
  expect(await loads()).toEqual(["0 of 5"]);
  await advance(2000);
});
