/** The archiver's rounds, on virtual time. A pool that fails or hangs stands for a database that is away. */

import { expect, it } from "vitest";
import { withMember } from "../../../../src/core/engine/engine-view.ts";
import { QueueKeys } from "../../../../src/features/command/queue-keys.ts";
import { SnapshotCommands } from "../../../../src/features/history/snapshot-commands.ts";
import { Archiver, defineQueue } from "../../../../src/index.ts";
import { EchoMQError } from "../../../../src/protocol/errors.ts";
import { errorOf } from "../../../support/errors.ts";
import { failCalls } from "../../../support/fail-calls.ts";
import { openWorld, warningsOf } from "../../../support/worlds/test-world.ts";

const mail = defineQueue("mail", { jobs: { run: {} }, history: { age: "400d" } });

function setup() {
  const world = openWorld();
  const commands = new SnapshotCommands(world.connection, "mail");
  // By name, it declares nothing.
  return { world, commands, queue: world.queue("mail") };
}

function pool(connect: () => Promise<never>) {
  const history = {
    totalCount: 0,
    calls: 0,
    connect() {
      history.calls += 1;
      return connect();
    },
  };
  return history;
}

const failing = () => pool(() => Promise.reject(new Error("connection refused")));
const hanging = () => pool(() => new Promise(() => {}));

it("a worker claims nothing before its policy is stored, also if it does not archive", async () => {
  const { world, commands, queue } = setup();
  const { id } = await queue.add("run", {});
  const error = new EchoMQError("disconnected", "away");
  const heal = failCalls(world.connection, "act", { error, only: (command) => command === "PASTPOLICY" });
  world.worker(mail, () => "sent", { history: false });
  await world.advance("5s");
  expect(await queue.getState(id)).toBe("pending");
  heal();
  await world.advance("1h");
  expect([await queue.getState(id), (await commands.status()).waitingCount]).toEqual(["completed", 1]);
});

it("a running worker stores a lost policy again, but does not undo off", async () => {
  const { world, commands, queue } = setup();
  world.worker(mail, () => {}, { history: false });
  await world.advance("1m");
  await world.connection.command(["DEL", `${new QueueKeys("mail").base}past:state`]);
  await world.advance("2m");
  expect((await commands.status()).policy).toBeDefined();
  await queue.setHistory("off");
  await world.advance("2m");
  expect((await commands.status()).policy).toBeUndefined();
  await world.worker(mail, () => {}).waitUntilReady();
  expect((await commands.status()).policy).toBeDefined();
});

it.each([
  ["saves", undefined, "completed"],
  ["drops", failing(), "absent"],
])("off %s what waits, and leaves a gap", async (_, history, state) => {
  const { world, commands, queue } = setup();
  world.worker(mail, () => {}, { history: false });
  const { id } = await queue.add("run", {});
  await world.advance("1m");
  await world.queue("mail", { history }).setHistory("off");
  expect(await commands.status()).toMatchObject({ waitingCount: 0, gap: { reason: "It was turned off." } });
  expect(await queue.getState(id)).toBe(state);
});

it("an archiver that cannot write backs off, logs once a minute, and lets another lead", async () => {
  const { world, commands, queue } = setup();
  world.worker(mail, () => {}, { history: false });
  await queue.add("run", {});
  const history = failing();
  const connection = withMember(world.connection, "ports", { ...world.connection.ports, beatMs: undefined });
  const archiver = new Archiver(mail, { connection, history });
  await world.advance("150s");
  expect(history.calls).toBe(18);
  expect(warningsOf(world, "connection refused")).toHaveLength(3);
  expect(await commands.lead("another", 1)).toBe(true);
  await archiver.close();
});

it("an idle archiver uses the database once a minute", async () => {
  const { world } = setup();
  const connection = withMember(world.connection, "ports", { ...world.connection.ports, beatMs: undefined });
  const archiver = new Archiver(mail, { connection });
  await world.advance("1s");
  let writes = 0;
  failCalls(world.connection, "act", { error: new Error("unused"), only: () => writes++ < 0 });
  await world.advance("150s");
  expect(writes).toBe(2);
  await archiver.close();
});

it.each([
  [0, 1000],
  [25_000, 5000],
])("with a database that hangs, a close with %d ms takes %d ms, and loses nothing", async (timeout, ms) => {
  const { world, commands, queue } = setup();
  const worker = world.worker(mail, () => {}, { history: hanging() });
  await queue.add("run", {});
  await world.advance(10);
  let closedAt = 0;
  const startedAt = world.clock.now();
  void worker.close({ timeout }).then(() => (closedAt = world.clock.now()));
  await world.advance("1m");
  expect([closedAt - startedAt, (await commands.status()).waitingCount]).toEqual([ms, 1]);
});

it("a read from a database that hangs fails after four seconds", async () => {
  const { world } = setup();
  const failure = errorOf(world.queue(mail, { history: hanging() }).getJob("unknown"));
  await world.advance("4s");
  expect(await failure).toMatchObject({
    code: "history_unavailable",
    message: expect.stringContaining("no reply in 4 s"),
  });
});

it("the gap lasts for as long as a worker of 0.13.0 is registered", async () => {
  const { world, commands } = setup();
  const register = (version: string) => {
    const entry = { askedAt: world.clock.now(), beatMs: 1_000_000, concurrency: 1, version };
    return world.connection.command(["HSET", new QueueKeys("mail").workers, "old", JSON.stringify(entry)]);
  };
  const archiver = new Archiver(mail, { connection: world.connection });
  await register("0.14.0");
  await world.advance("3h");
  expect((await commands.status()).gap).toBeUndefined();
  await register("0.13.0");
  await world.advance("2h");
  const upgradedAt = world.clock.now();
  await register("0.14.0");
  await world.advance("2h");
  const { gap } = await commands.status();
  expect(gap?.at).toBeGreaterThan(upgradedAt);
  await world.advance("4h");
  expect((await commands.status()).gap).toEqual(gap);
  await archiver.close();
});
