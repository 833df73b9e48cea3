/** A relay enqueues each committed row once, whatever fails around it. */

import { expect, it } from "vitest";
import { errorFromReply } from "../../../../src/core/engine/rejection.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { broken } from "../../../support/worlds/remote-engine.ts";
import { failDeletes, outboxFixture } from "./outbox-fixture.ts";

it("enqueues the rows of each queue in order, with their options, until it is closed", async () => {
  const { world, add, start, waiting, jobsOf } = outboxFixture();
  add("a", [1, 2]);
  add("b", ["é"], { tags: ["café"] });
  const { relay, relayed, errors } = start();
  await world.settle();
  add("a", [3]);
  await world.advance(200);
  await relay.close();
  add("a", [4]);
  await world.advance(1000);
  expect([await waiting("a"), relayed, errors]).toEqual([[1, 2, 3], [3, 1], []]);
  expect(await jobsOf("b")).toMatchObject([{ name: "job", data: "é", tags: ["café"] }]);
  expect(await relay.stats()).toMatchObject({ pending: 1, failed: 0, relayed: 4 });
});

it.each([{ returnArrays: true }, { readBigInts: true }])("works on a database with %j", async (options) => {
  const { world, sqlite, add, start, waiting } = outboxFixture(options);
  sqlite.exec("PRAGMA busy_timeout = 1234");
  add("a", [1, 2, 3]);
  sqlite.exec("UPDATE echomq_outbox SET options = 'damaged' WHERE id = 2");
  const { relay, errors, failed } = start();
  await world.settle();
  expect([await waiting("a"), errors, failed.length]).toEqual([[1, 3], [], 1]);
  expect(await relay.stats()).toMatchObject({ pending: 0, failed: 1, relayed: 2 });
  expect(Object.values(sqlite.prepare("PRAGMA busy_timeout").get() ?? {}).map(Number)).toEqual([1234]);
});

it("waits for a transaction on its own connection, and reports one that stays open", async () => {
  const { world, sqlite, add, start, waiting } = outboxFixture();
  sqlite.exec("BEGIN");
  add("a", ["undone"]);
  const { errors } = start();
  await world.advance(5000);
  sqlite.exec("ROLLBACK");
  add("a", ["kept"]);
  await world.advance(200);
  expect([await waiting("a"), errors]).toMatchObject([["kept"], [{ code: "timeout" }]]);
});

it.each([{ code: "SQLITE_BUSY_SNAPSHOT" }, { errcode: 517 }])(
  "waits for another connection's lock: %j",
  async (busy) => {
    const { world, sqlite, add, start, waiting } = outboxFixture();
    sqlite.exec("PRAGMA busy_timeout = 1234");
    add("a", [1]);
    const { errors } = start(undefined, (text) => {
      if (text.startsWith("INSERT") && world.elapsedMs < 20) throw Object.assign(new Error("Locked"), busy);
    });
    await world.advance(20);
    expect([await waiting("a"), errors, sqlite.prepare("PRAGMA busy_timeout").get()]).toEqual([
      [1],
      [],
      { timeout: 1234 },
    ]);
  },
);

it("does not repeat a completed job whose row is deleted 29 days late", async () => {
  const { world, add, start, work } = outboxFixture();
  const runs = work("a");
  add("a", [1]);
  const first = start(undefined, failDeletes);
  await world.settle();
  await first.relay.close();
  expect([runs, first.errors]).toMatchObject([[1], [{ message: "The disk has failed" }]]);
  world.ports.clock.shift(29 * 86_400_000);
  add("a", [2]);
  start();
  await world.settle();
  expect(runs).toEqual([1, 2]);
});

it("finishes a batch whose relay stopped after deleting its rows", async () => {
  const { world, sqlite, add, start } = outboxFixture();
  add("a", [1]);
  const first = start(
    undefined,
    (text) => void (text.startsWith("DELETE FROM echomq_outbox_batch") && failDeletes(text)),
  );
  await world.settle();
  await first.relay.close();
  const { relayed, failed } = start();
  await world.settle();
  expect([sqlite.prepare("SELECT * FROM echomq_outbox_batch").all(), relayed, failed]).toEqual([[], [], []]);
});

it("does not repeat a job after it was suspended for longer than a finished batch's receipt lasts", async () => {
  const { world, add, start, work } = outboxFixture();
  const runs = work("a");
  add("a", [1]);
  const { engine, errors } = start(undefined, (text) => {
    if (text.startsWith("INSERT")) engine.latencyMs = 100;
  });
  await world.settle();
  start();
  await world.settle();
  const receipts = async () =>
    ((await world.engine.command(["KEYS", "*%tx:*"])) as string[]).filter((key) => !key.endsWith("deferred"));
  expect(await receipts()).toHaveLength(1);
  world.ports.clock.shift(601_000);
  await world.advance(1000);
  expect([runs, await receipts(), errors]).toMatchObject([[1], [], [{ code: "timeout" }]]);
});

it.each([
  ["a lost request", broken(), "before"],
  ["a lost reply", broken(), "after"],
  ["another refusal", new EchoMQError("refused", "MISCONF"), "before"],
  ["a denied command", new EchoMQError("permission", "NOPERM evalsha"), "before"],
] as const)("keeps its rows and backs off after %s", async (_, error, when) => {
  const { world, sqlite, add, start, work } = outboxFixture();
  const runs = work("a");
  add("a", [1, 2]);
  sqlite.exec("UPDATE echomq_outbox SET created_at = datetime('now', '-2 hours')");
  const { relay, engine, errors } = start();
  engine.faultOf = ({ command }) => (command === "RELAY" ? { error, when } : undefined);
  await world.advance(5200);
  const times = engine.sent("RELAY").map(({ at }) => at);
  expect(times.slice(1).map((at, index) => at - times[index]!)).toEqual([50, 100, 200, 400, 800, 1600, 2000]);
  const { pending, failed, lagMs } = await relay.stats();
  expect([errors[0], pending, failed, Math.round(lagMs / 3_600_000)]).toEqual([error, 2, 0, 2]);
  engine.faultOf = () => undefined;
  await world.advance(2000);
  expect([runs, await relay.stats()]).toEqual([[1, 2], { pending: 0, failed: 0, lagMs: 0, relayed: 2 }]);
});

it("starts again if a batch hangs for a minute", async () => {
  const { world, add, start, waiting } = outboxFixture();
  add("a", [1]);
  const { engine, errors } = start();
  engine.faultOf = ({ command }) => (command === "RELAY" && world.elapsedMs === 0 ? "never" : undefined);
  await world.advance(60_100);
  expect([await waiting("a"), errors]).toMatchObject([[1], [{ code: "timeout" }]]);
});

it("finishes its batch before it closes", async () => {
  const { world, add, start } = outboxFixture();
  add("a", [1]);
  const { relay, engine } = start();
  engine.latencyMs = 5;
  const [stats] = await Promise.all([relay[Symbol.asyncDispose]().then(() => relay.stats()), world.advance(100)]);
  expect(stats).toMatchObject({ pending: 0, relayed: 1 });
});

it.each([
  ["keeps the IDs of jobs that a failover has lost", "emq:{a}:*", [1, 2]],
  ["takes new IDs if those of its batch are in use", "*%tx:*", [1, 2, 1, 2]],
])("%s", async (_, lost, data) => {
  const { world, add, start, jobsOf, waiting } = outboxFixture();
  const ids = async () => (await jobsOf("a")).map(({ id }) => id);
  add("a", [1, 2]);
  const first = start(undefined, failDeletes);
  await world.advance(10);
  await first.relay.close();
  const before = await ids();
  await world.engine.command(["DEL", ...((await world.engine.command(["KEYS", lost])) as string[])]);
  start();
  await world.settle();
  expect([(await ids()).slice(0, 2), await waiting("a")]).toEqual([before, data]);
});

it.each([
  ["options = '{'", "Invalid options column"],
  [`options = '"p1"'`, "Invalid options column"],
  [`options = '["p"]'`, "Invalid options column"],
  [`options = '["p",1]'`, "Invalid options column"],
  [`options = '["g","€"]'`, "Invalid options column"],
  [`options = '["p","-1"]'`, "bad argument priority"],
  ["payload = 'text'", "not binary"],
])("sets aside only the row with %s", async (damage, reason) => {
  const { world, sqlite, add, start, waiting } = outboxFixture();
  add("a", [1, 2, 3, 4]);
  sqlite.exec(`UPDATE echomq_outbox SET ${damage} WHERE id = 2`);
  const { failed } = start();
  await world.settle();
  expect([await waiting("a"), failed]).toEqual([[1, 3, 4], [{ id: 2, queue: "a" }]]);
  expect(sqlite.prepare("SELECT error FROM echomq_outbox").all()).toEqual([{ error: expect.stringContaining(reason) }]);
});

it.each([errorFromReply("NOPERM emq:{a}:pending"), new EchoMQError("full", "The queue is full")])(
  "sets a row aside after the error $code, and retryFailed enqueues it at once",
  async (error) => {
    const { world, add, start, waiting } = outboxFixture();
    add("a", [1]);
    const { relay, engine } = start();
    engine.faultOf = ({ command }) => (command === "RELAY" ? { error, when: "before" } : undefined);
    await world.settle();
    expect(await relay.stats()).toMatchObject({ pending: 0, failed: 1 });
    engine.faultOf = () => undefined;
    expect(await relay.retryFailed()).toBe(1);
    await world.settle();
    expect(await waiting("a")).toEqual([1]);
  },
);
