/** Which server an engine writes to when its sentinels disagree. Every server here accepts writes. */

import { expect, it } from "vitest";
import { FakeNetwork, outcomeOf, replyError } from "../fake-library.ts";

/** The sentinels `s0`, `s1` and so on name these hosts. A digit after a host is its epoch, and `?` refuses to tell. */
function setup(named: readonly string[]) {
  const network = new FakeNetwork();
  const name = (at: number, answer: string): void => {
    const [, host, epoch] = /^([a-z]+)(.?)$/.exec(answer)!;
    const fields = ["name", "config-epoch", "ip", "elsewhere", "config-epoch", epoch || "0"];
    network.on(new RegExp(`^s${at} SENTINEL GET`), [host, "1"]);
    network.on(new RegExp(`^s${at} SENTINEL MASTER`), epoch === "?" ? replyError("NOPERM no master") : fields);
  };
  for (const [at, host] of named.entries()) name(at, host);
  const connection = network.client({ sentinels: named.map((_, at) => ({ host: `s${at}`, port: 1 })), name: "main" });
  const connect = async () => {
    const connecting = network.connect({ connection });
    await network.clock.advance(1000);
    const engine = await connecting;
    return { write: () => outcomeOf(engine.command(["SET", "k", "v"])) };
  };
  return { network, clock: network.clock, name, connect, writes: () => network.sent(/SET k/) };
}

it.each([
  ...["old a a", "a old a", "a a old"].map((named) => ["the majority of one epoch", named]),
  ...["a1 old old", "old a1 old", "old1 old1 a2", "old a1"].map((named) => ["the highest epoch", named]),
  ["the majority of the highest epoch", "old old b1 a1 a1"],
  ...["old? a? a?", "old1 a? a?"].map((named) => ["the majority if an epoch is unknown", named]),
])("believes %s: %s", async (_, named) => {
  const { network, clock, connect, writes } = setup(named.split(" "));
  (await connect()).write();
  await clock.advance(0);
  expect({ writes: writes(), strays: network.sent(/^(old|b) /) }).toEqual({ writes: ["a SET k v"], strays: [] });
});

it("names the missing permission once", async () => {
  const { network, connect } = setup(["a?", "a?", "a?"]);
  await connect();
  expect(network.ports.logger.messages("warn")).toEqual([expect.stringContaining("+sentinel|master")]);
});

it.each([
  ["one of three", "a1", [0]],
  ["two of three", "a1", [0, 1]],
  ["one of three, whose epochs are unknown,", "a?", [0]],
])("stays with its primary when %s restart with a former one", async (_, answer, restarted) => {
  const { network, clock, name, connect, writes } = setup([answer, answer, answer]);
  const { write } = await connect();
  for (const at of restarted) {
    name(at, "old");
    await network.reset(`s${at}`);
  }
  await clock.advance(500);
  write();
  await network.reset("a");
  await clock.advance(500);
  write();
  await clock.advance(500);
  expect({ last: writes().at(-1), strays: network.sent(/^old /) }).toEqual({ last: "a SET k v", strays: [] });
});

it.each([
  ["keeps the higher epoch of silent sentinels while only a minority answers", ["s1", "s2"], "a"],
  ["follows a majority that was reconfigured while the third sentinel is gone", ["s2"], "b"],
])("%s", async (_, silent, expected) => {
  const { network, clock, name, connect, writes } = setup(["a1", "a1", "a1"]);
  const { write } = await connect();
  for (const host of silent) network.down.add(host);
  for (const at of [0, 1]) name(at, "b");
  await network.reset("a");
  await clock.advance(3000);
  write();
  await clock.advance(3000);
  expect(writes()).toEqual([`${expected} SET k v`]);
});

it("ignores the announcement of a sentinel that catches up with an earlier failover", async () => {
  const { network, clock, connect, writes } = setup(["a2", "a2", "a2"]);
  const { write } = await connect();
  network.down.add("s1").add("s2");
  await network.reset("s1");
  await network.reset("s2");
  await network.publish("+switch-master", "main older 1 old 1");
  await clock.advance(200);
  write();
  await clock.advance(200);
  expect(writes()).toEqual(["a SET k v"]);
});

it("waits for the majority's primary while it is down, instead of writing to a former one", async () => {
  const { network, clock, connect, writes } = setup(["old", "a", "a"]);
  const { write } = await connect();
  network.down.add("a");
  await network.reset("a");
  write();
  await clock.advance(1500);
  network.down.clear();
  await clock.advance(2000);
  expect(writes()).toEqual(["a SET k v"]);
});

it("leaves the primary of a sentinel that answered alone, once a majority names another", async () => {
  const { network, clock, connect, writes } = setup(["old", "a", "a"]);
  network.down.add("s1").add("s2");
  const { write } = await connect();
  network.down.clear();
  await clock.advance(3000);
  write();
  await clock.advance(200);
  expect(writes()).toEqual(["a SET k v"]);
});

it("tries the other answer of a tie if the first is unreachable", async () => {
  const { network, clock, connect, writes } = setup(["old", "a"]);
  network.down.add("old");
  (await connect()).write();
  await clock.advance(0);
  expect(writes()).toEqual(["a SET k v"]);
});

it("stays with a promoted replica that refuses a socket, although the other sentinels lag", async () => {
  const { network, clock, name, connect, writes } = setup(["a", "a", "a"]);
  const { write } = await connect();
  name(2, "b1");
  network.down.add("b");
  await network.reset("s2");
  await clock.advance(200);
  write();
  await clock.advance(1000);
  network.down.clear();
  await clock.advance(2000);
  expect(writes()).toEqual(["b SET k v"]);
});
