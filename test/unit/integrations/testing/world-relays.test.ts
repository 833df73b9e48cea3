/** A test world waits for an `OutboxRelay`. */

import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished, vi } from "vitest";
import { Outbox, OutboxRelay, outboxMigration } from "../../../../src/integrations/outbox/index.ts";
import { checkFaults, type TestWorld } from "../../../../src/integrations/testing/index.ts";
import { openWorld } from "../../../support/worlds/test-world.ts";

function withRelay(world: TestWorld) {
  const database = new DatabaseSync(":memory:");
  database.exec(outboxMigration("sqlite"));
  const relay = new OutboxRelay({ database, connection: world.connection });
  const outbox = new Outbox("mail");
  const commit = (name: string, options = {}) => {
    database.exec("BEGIN");
    outbox.add(database, name, {}, options);
    database.exec("COMMIT");
  };
  const runs: string[] = [];
  world.worker("mail", ({ name }) => {
    runs.push(name);
    if (name === "signup") commit("welcome");
  });
  return { world, database, relay, commit, runs };
}

async function open() {
  const opened = withRelay(openWorld());
  onTestFinished(() => opened.relay.close());
  // The relay has found its table empty.
  await opened.world.drain();
  return opened;
}

it("drain runs the rows that the test and its handlers have committed, without moving time", async () => {
  const { world, commit, runs } = await open();
  const start = world.clock.now();
  commit("signup");
  expect(await world.drain()).toEqual({ completed: 2, failed: [] });
  expect([runs, world.clock.now()]).toEqual([["signup", "welcome"], start]);
});

it("the world waits for a relay that has met an open transaction", async () => {
  const { world, database, runs } = await open();
  database.exec("BEGIN");
  new Outbox("mail").add(database, "tips", {});
  const draining = world.drain();
  await world.clock.settle();
  await world.clock.settle();
  database.exec("COMMIT");
  await draining;
  expect(runs).toEqual(["tips"]);
});

it("a month passes without polls", async () => {
  const { world, database, commit, runs } = await open();
  const prepare = vi.spyOn(database, "prepare");
  commit("signup", { delay: "29d" });
  await world.advance("30d");
  expect(runs).toEqual(["signup", "welcome"]);
  expect(prepare.mock.calls.length).toBeLessThan(1000);
});

it("the relay still polls when the test moves the clock by itself", async () => {
  const { world, commit, runs } = await open();
  commit("tips");
  await world.clock.advance("1s");
  expect(runs).toEqual(["tips"]);
});

it.for([false, true])("drain with scheduled: %s outlasts a lost reply and a full backlog", async (scheduled) => {
  const { world, commit, runs } = await open();
  await world.queue("mail").setLimits({ maxWaiting: 1 });
  world.faults.dropNextReply({ command: "ADMIT" });
  for (const name of "abc") commit(name, { lane: "acme" });
  await world.drain({ scheduled });
  expect(runs).toEqual(["a", "b", "c"]);
});

it("time passes during an outage of the store", async () => {
  const { world, commit, runs } = await open();
  const outage = world.faults.outage();
  commit("tips");
  await world.advance("10s");
  expect(runs).toEqual([]);
  outage.end();
  await world.drain();
  expect(runs).toEqual(["tips"]);
});

it("drain says why a relay cannot send", async () => {
  const { world, database } = await open();
  database.exec("DROP TABLE echomq_outbox");
  await expect(world.drain()).rejects.toThrow(/OutboxRelay still has rows.*no such table/);
});

it("time stands still for a slow database, until the world's patience ends", async () => {
  const world = openWorld({ patience: "20ms" });
  const reply = Promise.withResolvers<{ rows: [] }>();
  const relay = new OutboxRelay({ database: { query: () => reply.promise }, connection: world.connection });
  const start = world.clock.now();
  await expect(world.advance("1h")).rejects.toThrow("an OutboxRelay has waited for its database");
  expect(world.clock.now()).toBe(start);
  reply.resolve({ rows: [] });
  await relay.close();
});

it("works in checkFaults", () =>
  checkFaults(async (world) => {
    const { relay, commit, runs } = withRelay(world);
    commit("signup");
    await world.drain();
    await relay.close();
    assert.ok(runs.includes("welcome"));
  }));
