/** Which server an engine writes to when its sentinels disagree. Every server here accepts writes. */

import { expect, it } from "vitest";
import { SWITCH_TRUST_MS } from "../../../../../src/storage/valkey/sentinel/sentinel-answers.ts";
import { FakeNetwork, outcomeOf } from "../fake-library.ts";

/** The sentinels `s0`, `s1` and so on name these hosts. */
function setup(named: readonly string[]) {
  const network = new FakeNetwork();
  const name = (at: number, host: string): void => network.on(new RegExp(`^s${at} SENTINEL`), [host, "1"]);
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

it("believes the majority, wherever the stale sentinel is listed", async () => {
  for (const named of ["old a a", "a old a", "a a old"]) {
    const { clock, connect, writes } = setup(named.split(" "));
    (await connect()).write();
    await clock.advance(0);
    expect(writes()).toEqual(["a SET k v"]);
  }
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
  name(2, "b");
  network.down.add("b");
  await network.reset("s2");
  await clock.advance(200);
  write();
  await clock.advance(1000);
  network.down.clear();
  await clock.advance(2000);
  expect(writes()).toEqual(["b SET k v"]);
});

it("returns to the majority after a sentinel has restarted with a dead primary", async () => {
  const { network, clock, name, connect, writes } = setup(["a", "a", "a"]);
  const { write } = await connect();
  name(0, "old");
  network.down.add("old");
  await network.reset("s0");
  await clock.advance(SWITCH_TRUST_MS);
  write();
  await clock.advance(2000);
  expect(writes()).toEqual(["a SET k v"]);
});
