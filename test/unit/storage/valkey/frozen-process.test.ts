/** When an engine replaces its sockets because the process was frozen, in virtual time. */

import { expect, it } from "vitest";
import type { ValkeyEngineOptions } from "../../../../src/storage/valkey/valkey-engine.ts";
import { FakeNetwork, HELD, outcomeOf, replyError } from "./fake-library.ts";

async function setup({ isExact = false, ...options }: Partial<ValkeyEngineOptions> & { isExact?: boolean } = {}) {
  const network = new FakeNetwork();
  let aheadMs = 0;
  const clock = { now: () => network.clock.now() + aheadMs, after: network.clock.after.bind(network.clock), isExact };
  const engine = await network.connect({ ...options, ports: { ...network.ports, clock } });
  /** No timer fires meanwhile. */
  const freeze = (ms: number) => {
    aheadMs += ms;
  };
  /** Makes a call that must succeed, and returns how many sockets were opened for it. */
  const call = async () => {
    const before = network.duplicates.length;
    const outcome = outcomeOf(engine.command(["GET", "key"]));
    await network.clock.advance(100);
    expect(outcome).toEqual({ value: 1 });
    return network.duplicates.length - before;
  };
  return { network, engine, freeze, call };
}

it.each([
  { ms: 179_999, opened: 0 },
  { ms: 180_000, opened: 1 },
])("opens $opened sockets after $ms ms without a reply, and logs nothing", async ({ ms, opened }) => {
  const { network, freeze, call } = await setup();
  freeze(ms);
  expect([await call(), await call()]).toEqual([opened, 0]);
  expect(network.sent(/GET key/)).toHaveLength(2);
  expect(network.ports.logger.messages("warn")).toEqual([]);
});

it.each(["PONG", replyError("NOPERM no ping")])("keeps an idle socket whose heartbeats get %s", async (reply) => {
  const { network, call } = await setup();
  network.on(/PING/, reply);
  await network.clock.advance(600_000);
  expect(await call()).toBe(0);
});

it("keeps a socket that is too busy for heartbeats", async () => {
  const { network, call } = await setup();
  for (let seconds = 0; seconds < 200; seconds += 5) {
    await network.clock.advance(4900);
    expect(await call()).toBe(0);
  }
});

it("does not wait for a heartbeat that was sent on the dead socket", async () => {
  const { network, freeze, call } = await setup();
  network.on(/PING/, HELD, 1);
  freeze(600_000);
  await network.clock.advance(6500);
  expect(network.held).toEqual(["a PING"]);
  expect(await call()).toBe(1);
});

it("waits for a reply in flight, but does not take it as a sign of life", async () => {
  const { network, engine, freeze, call } = await setup();
  network.on(/GET first/, HELD);
  const first = outcomeOf(engine.command(["GET", "first"]));
  await network.clock.settle();
  freeze(600_000);
  await engine.subscribe("news", () => {});
  await network.release(/GET first/, "late");
  expect(first).toEqual({ value: "late" });
  expect(await call()).toBe(1);
});

it("waits for a replica's confirmation of an add", async () => {
  const durability = { replicas: 1, fsync: false, claims: false, timeoutMs: 3000 };
  const { network, engine, freeze, call } = await setup({ durability });
  network.on(/WAIT 1/, HELD);
  const add = outcomeOf(engine.act("ADMIT", ["emq:{mail}:"], []));
  await network.clock.settle();
  freeze(600_000);
  expect(await call()).toBe(0);
  await network.release(/WAIT 1/, 1);
  expect(add).toEqual({ value: 1 });
});

it("does not send a new subscription on the dead socket", async () => {
  const { network, engine, freeze } = await setup();
  await engine.subscribe(
    "news",
    () => {},
    () => {},
  );
  const dead = network.sockets.find(({ channels }) => channels.has("news"));
  freeze(600_000);
  await Promise.all([engine.subscribe("sport", () => {}), network.clock.advance(100)]);
  expect(dead?.channels).toEqual(new Set(["news"]));
});

it.each([
  { listener: "can catch up", onResumed: () => {}, opened: 2 },
  { listener: "would lose the unread messages", onResumed: undefined, opened: 1 },
])("opens $opened sockets if a listener $listener", async ({ onResumed, opened }) => {
  const { engine, freeze, call } = await setup();
  await engine.subscribe("news", () => {}, onResumed);
  freeze(600_000);
  expect(await call()).toBe(opened);
});

it("does not hold up the calls of a worker whose event loop was blocked", async () => {
  const { engine, freeze, call } = await setup();
  const wake = engine.listenForWake("emq:{mail}:wake", { onToken() {}, onLost() {} });
  await call();
  freeze(600_000);
  expect(await call()).toBe(0);
  await wake.close();
  freeze(600_000);
  expect(await call()).toBe(1);
});

it("keeps its socket while a stream reader is listening", async () => {
  const { engine, freeze, call } = await setup();
  engine.listenForEntries("emq:{mail}:events", { onEntry() {}, onLost() {} });
  await call();
  freeze(600_000);
  expect(await call()).toBe(0);
});

it("keeps its socket when a test moves fake timers", async () => {
  const { freeze, call } = await setup({ isExact: true });
  freeze(600_000);
  expect(await call()).toBe(0);
});
