/** The blocking read that all stream readers of an engine share, in virtual time. */

import { describe, expect, it } from "vitest";
import { errorFromReply } from "../../../../../src/core/engine/rejection.ts";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { EntryHub } from "../../../../../src/storage/valkey/blocking/entry-hub.ts";
import { outcomeOf } from "../fake-library.ts";
import { FakeSession } from "../fake-session.ts";

const UNBLOCK = "CLIENT UNBLOCK 7";

/** `rejections` holds the command socket's error replies, by command. Its other replies are `reply`. */
async function setup(rejections: Record<string, string> = {}, reply = 1) {
  const ports = createTestPorts();
  const commands: string[] = [];
  const heard: string[] = [];
  const hub = new EntryHub({
    ports,
    heartbeatMs: 1000,
    start() {},
    run: (parts) => {
      commands.push(parts.join(" "));
      const text = rejections[parts.join(" ")];
      return text === undefined ? Promise.resolve(reply) : Promise.reject(errorFromReply(text));
    },
  });
  const session = new FakeSession();
  await hub.prepare(() => Promise.resolve(7));
  hub.onUp(session);
  async function arm(key: string, after = "1-0", name = key) {
    const handle = hub.listen(key, {
      onEntry: () => void heard.push(name),
      onLost: () => void heard.push(`${name} lost`),
    });
    handle.arm(after);
    await ports.clock.settle();
    return handle;
  }
  /** Ends the running read, and returns the streams and IDs of the next. */
  async function next(value: unknown = null) {
    session.reply(value);
    await ports.clock.settle();
    return reading();
  }
  const reading = () => session.texts.map((text) => text.replace("XREAD COUNT 1 BLOCK 1000 STREAMS ", ""));
  return { ...ports, hub, session, commands, heard, arm, next, reading };
}

describe("a second reader of a stream that is read from 10-10", () => {
  it.each([
    ["9-99", "9-99"],
    ["10-9", "10-9"],
    ["10-10", "10-10"],
    ["10-11", "10-10"],
    ["11-0", "10-10"],
  ])("from %s makes the read start at %s, and interrupts it only for that", async (after, lowest) => {
    const { commands, arm, next } = await setup();
    await arm("a", "10-10");
    await arm("a", after);
    expect([commands, await next()]).toEqual([lowest === "10-10" ? [] : [UNBLOCK], [`a ${lowest}`]]);
  });
});

it.each([
  [
    "RESP2",
    [
      ["a", []],
      ["c", []],
    ],
  ],
  ["RESP3", ["a", [], "c", []]],
])("notifies each reader of the streams in a %s reply once, and reads on for the others", async (_, reply) => {
  const { commands, heard, arm, next } = await setup();
  await arm("a", "1-0", "first");
  await arm("a", "1-0", "second");
  await arm("b");
  await arm("c");
  expect([await next(), commands]).toEqual([["a b c 1-0 1-0 1-0"], [UNBLOCK]]);
  expect([await next(reply), heard]).toEqual([["b 1-0"], ["first", "second", "c"]]);
});

it("interrupts the read 10 ms after a stream's last reader has left, unless one returns", async () => {
  const { clock, commands, arm, next } = await setup();
  const [first, second] = [await arm("a"), await arm("a")];
  first.disarm();
  first.disarm();
  await clock.advance(100);
  second.disarm();
  await clock.advance(9);
  second.arm("1-0");
  await clock.advance(100);
  await second.close();
  await clock.advance(9);
  expect(commands).toEqual([]);
  await clock.advance(1);
  second.arm("1-0");
  expect([commands, await next()]).toEqual([[UNBLOCK], []]);
});

it("interrupts the read if only one of its streams has lost its reader", async () => {
  const { clock, commands, arm, next } = await setup();
  const [a] = await Promise.all([arm("a"), arm("b")]);
  a.disarm();
  expect(await clock.runUntilIdle()).toBe(0);
  await clock.advance(10);
  expect([commands, await next()]).toEqual([[UNBLOCK], ["b 1-0"]]);
});

it("repeats an unblock that finds nothing, with delays that double up to 64 ms", async () => {
  const { clock, commands, arm, next } = await setup({}, 0);
  await arm("a");
  await arm("b");
  for (const [count, delayMs] of [1, 2, 4, 8, 16, 32, 64, 64].entries()) {
    await clock.advance(delayMs - 1);
    expect(commands).toHaveLength(count + 1);
    await clock.advance(1);
  }
  expect(await clock.runUntilIdle()).toBe(0);
  await next();
  await clock.advance(500);
  expect(commands).toHaveLength(9);
});

it("notifies the other readers if one throws, but none that it has closed", async () => {
  const { logger, hub, heard, arm, next } = await setup();
  const error = new Error("a bug in the reader");
  const onEntry = () => {
    void closed.close();
    throw error;
  };
  hub.listen("a", { onEntry, onLost() {} }).arm("1-0");
  const closed = await arm("a", "1-0", "closed");
  await arm("a", "1-0", "open");
  await next([["a", []]]);
  expect([heard, logger.lines]).toMatchObject([["open"], [{ level: "error", fields: { error } }]]);
});

it("reports a lost socket to all open readers, and reads on the next one without a delay", async () => {
  const { clock, hub, session, heard, arm } = await setup();
  await arm("a");
  (await arm("b")).disarm();
  await (await arm("c")).close();
  session.die();
  hub.onDown();
  const fresh = new FakeSession();
  hub.onUp(fresh);
  await clock.settle();
  expect([heard, fresh.texts]).toEqual([["a lost", "b lost"], ["XREAD COUNT 1 BLOCK 1000 STREAMS a 1-0"]]);
});

it.each(["takes no command", "drops the command"])("tries again after a heartbeat if the socket %s", async (way) => {
  const { clock, session, arm, reading } = await setup();
  session.isOpen = way === "drops the command";
  await arm("a");
  session.die();
  session.isOpen = true;
  await arm("b");
  await clock.advance(999);
  expect([reading(), await clock.runUntilIdle()]).toEqual([[], 0]);
  await clock.advance(1);
  expect(reading()).toEqual(["a b 1-0 1-0"]);
});

describe("a rejected read", () => {
  it.each([
    ["WRONGTYPE Operation against a key", "refused"],
    ["NOPERM no key", "permission"],
  ])("leaves out the stream with the error %s for 30 seconds", async (text, code) => {
    const { clock, logger, session, commands, arm, next, reading } = await setup({ "XLEN bad": text });
    await Promise.all([arm("bad"), arm("good")]);
    session.reject(text);
    await clock.advance(29_999);
    expect([reading(), await next()]).toEqual([["good 1-0"], ["good 1-0"]]);
    await arm("bad");
    expect([commands, await clock.runUntilIdle()]).toEqual([["XLEN bad", "XLEN good"], 0]);
    await clock.advance(1);
    expect(await next()).toEqual(["bad good 1-0 1-0"]);
    const message = `The blocking stream read failed: ${text}`;
    expect(logger.lines).toEqual([{ level: "warn", message, fields: { code } }]);
  });

  it("is tried again after 30 seconds if it has no other stream", async () => {
    const { clock, session, arm, reading } = await setup({ "XLEN bad": "WRONGTYPE" });
    await arm("bad");
    session.reject("WRONGTYPE");
    await clock.advance(29_999);
    expect(reading()).toEqual([]);
    await clock.advance(1);
    expect(reading()).toEqual(["bad 1-0"]);
  });

  it.each([
    ["LOADING the dataset", []],
    ["ERR something", ["XLEN a", "XLEN a"]],
    ["CROSSSLOT Keys in request", ["XLEN a", "XLEN a"]],
  ])("with %s is logged once, and leaves nothing out while the server is busy", async (text, probes) => {
    const { clock, logger, session, commands, arm, reading } = await setup({ "XLEN a": "LOADING the dataset" });
    await arm("a");
    for (const _ of [1, 2]) {
      session.reject(text);
      await clock.advance(1000);
    }
    expect([reading(), commands, logger.lines.length]).toEqual([["a 1-0"], probes, 1]);
  });
});

it("closes when its read has returned, and then neither reads nor notifies", async () => {
  const { clock, hub, commands, heard, arm, next } = await setup();
  (await arm("a")).disarm();
  await arm("a");
  const closing = outcomeOf(hub.close());
  await arm("b");
  expect([closing, commands]).toEqual([{}, [UNBLOCK]]);
  expect(await next([["a", []]])).toEqual([]);
  hub.onDown();
  expect(["value" in closing, heard, clock.timerCount]).toEqual([true, [], 0]);
});
