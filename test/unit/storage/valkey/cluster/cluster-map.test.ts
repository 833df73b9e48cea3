import { describe, expect, it } from "vitest";
import { createTestPorts } from "../../../../../src/integrations/testing/test-ports.ts";
import { bytesOf } from "../../../../../src/protocol/bytes.ts";
import { slot } from "../../../../../src/protocol/slot.ts";
import { commandHead, scriptHead } from "../../../../../src/storage/valkey/call/call.ts";
import { Dispatcher } from "../../../../../src/storage/valkey/call/dispatch.ts";
import { parseAddress } from "../../../../../src/storage/valkey/cluster/address.ts";
import { ANY_SLOT, callSlot } from "../../../../../src/storage/valkey/cluster/call-slot.ts";
import { ClusterMap } from "../../../../../src/storage/valkey/cluster/cluster-map.ts";
import { slotRanges } from "../../../../../src/storage/valkey/cluster/slot-ranges.ts";
import { FakeSession } from "../fake-session.ts";

const KEY = "emq:{q}:pending";
const SLOT = slot(KEY);
const SCRIPT = { sha: "abc", text: "return 1" };

/** Two nodes, the first of which owns everything. */
function setup() {
  const ports = createTestPorts();
  const map = new ClusterMap();
  const told: string[] = [];
  map.events = { onStale: () => void told.push("stale"), onNamed: (address) => void told.push(`named ${address}`) };
  map.replace([{ first: 0, last: 16_383, address: "a:1" }]);
  const [a, b] = [new FakeSession(), new FakeSession()];
  map.setSession("a:1", a);
  map.setSession("b:2", b);
  const dispatcher = new Dispatcher({
    ports,
    name: "cluster",
    offline: "wait",
    timeoutMs: 5000,
    pendingMax: 10,
    whyDown: () => undefined,
    onReadonly() {},
    route: map,
  });
  dispatcher.onUp(a);
  dispatcher.onUp(b);
  const ends: string[] = [];
  const act = (): void =>
    dispatcher.start(
      { head: scriptHead(SCRIPT.sha, false), keys: [KEY], args: [], script: SCRIPT },
      { onDone: (reply) => void ends.push(String(reply)), onFailed: (error) => void ends.push(error.code) },
    );
  return { ports, map, a, b, dispatcher, act, ends, told };
}

describe("the cluster map", () => {
  it("reports a slot's new owner once, from a redirect or from a node", () => {
    const { map, act, a } = setup();
    expect([map.takeChange(), map.takeChange()]).toEqual([true, false]);
    map.replace([{ first: 0, last: 16_383, address: "a:1" }]);
    expect(map.takeChange()).toBe(false);
    act();
    a.reject(`MOVED ${SLOT} b:2`);
    expect([map.takeChange(), map.takeChange()]).toEqual([true, false]);
    map.replace([{ first: 0, last: 16_383, address: "b:2" }]);
    expect(map.takeChange()).toBe(true);
  });
});

describe("calls in a cluster", () => {
  it("avoid a node that has gone silent, if they have no key", async () => {
    const { ports, dispatcher, act, a, b } = setup();
    act();
    await ports.clock.advance(5000);
    void dispatcher.run(["TIME"]);
    expect([a.texts, b.texts]).toEqual([[`EVALSHA ${KEY}`], ["TIME"]]);
  });

  it("follow MOVED at once, and later calls go directly to the new owner", () => {
    const { act, a, b, ends, told } = setup();
    act();
    a.reject(`MOVED ${SLOT} b:2`);
    expect(b.texts).toEqual([`EVALSHA ${KEY}`]);
    b.reply(1);
    act();
    expect([a.texts.length, b.texts.length]).toEqual([0, 1]);
    expect(ends).toEqual(["1"]);
    expect(told).toEqual(["named b:2", "stale"]);
  });

  it("follow ASK once with ASKING, and the next call goes to the owner", () => {
    const { act, a, b } = setup();
    act();
    a.reject(`ASK ${SLOT} b:2`);
    expect(b.texts).toEqual(["ASKING", `EVALSHA ${KEY}`]);
    act();
    expect(a.texts).toEqual([`EVALSHA ${KEY}`]);
  });

  it("repeat ASKING if the importing node must load the script first", () => {
    const { act, a, b, ends } = setup();
    act();
    a.reject(`ASK ${SLOT} b:2`);
    b.reply("OK");
    b.reject("NOSCRIPT No matching script.");
    b.reply("# Commandstats");
    expect(b.texts).toEqual([`SCRIPT LOAD ${SCRIPT.text}`, "ASKING", `EVALSHA ${KEY}`]);
    b.reply("abc");
    b.reply("OK");
    b.reply(7);
    expect(ends).toEqual(["7"]);
  });

  it("back off while their keys are migrating, and then retry at the owner", async () => {
    const { act, a, b, ports, ends } = setup();
    act();
    a.reject(`ASK ${SLOT} b:2`);
    b.reply("OK");
    b.reject("TRYAGAIN Multiple keys request during rehashing of slot");
    expect([a.texts.length, b.texts.length]).toEqual([0, 0]);
    await ports.clock.advance(10);
    expect(a.texts).toEqual([`EVALSHA ${KEY}`]);
    a.reply(1);
    expect(ends).toEqual(["1"]);
  });

  it("back off if their node is not connected yet", async () => {
    const { act, a, ports, told, map } = setup();
    map.setSession("b:2", undefined);
    act();
    a.reject(`ASK ${SLOT} b:2`);
    expect(told).toEqual(["named b:2"]);
    await ports.clock.advance(10);
    expect(a.texts).toEqual([`EVALSHA ${KEY}`]);
  });

  it("back off in a redirect loop", async () => {
    const { act, a, b, ports } = setup();
    act();
    let rejections = 0;
    for (; a.texts.length + b.texts.length > 0 && rejections < 100; rejections++) {
      if (a.texts.length > 0) a.reject(`MOVED ${SLOT} b:2`);
      else b.reject(`MOVED ${SLOT} a:1`);
    }
    expect(rejections).toBe(6);
    await ports.clock.advance(10);
    expect(a.texts.length + b.texts.length).toBe(1);
  });

  it("wait only for their slot's owner, and fail only with its session", () => {
    const { act, a, map, dispatcher, ends, b } = setup();
    act();
    map.setSession("a:1", undefined);
    dispatcher.onDown(new Error("gone"), a);
    expect(ends).toEqual(["disconnected"]);
    act();
    expect([a.texts.length, b.texts.length]).toEqual([1, 0]);
    map.replace([{ first: 0, last: 16_383, address: "b:2" }]);
    dispatcher.resume();
    expect(b.texts).toEqual([`EVALSHA ${KEY}`]);
  });

  it("use the redirecting node's host if a redirect omits it", () => {
    const { act, a, told } = setup();
    act();
    a.reject(`MOVED ${SLOT} :7`);
    expect(told[0]).toBe("named a:7");
  });
});

describe("the slot of a call", () => {
  const slotOf = (...parts: string[]) =>
    callSlot({ head: commandHead(parts[0] ?? ""), keys: [], args: parts.slice(1) });

  it("is that of its first key, wherever the command has it", () => {
    expect(slotOf("GET", KEY)).toBe(SLOT);
    expect(slotOf("EVALSHA", "abc", "1", KEY)).toBe(SLOT);
    expect(slotOf("SCAN", "0", "MATCH", "emq:{q}:*", "COUNT", "10")).toBe(SLOT);
    expect(callSlot({ head: scriptHead("abc", true), keys: [KEY], args: ["x"] })).toBe(SLOT);
  });

  it("is arbitrary without a key", () => {
    for (const parts of [["PING"], ["INFO", "server"], ["SCAN", "0"], ["PUBLISH", KEY, "x"], ["CLIENT", "ID"]]) {
      expect(slotOf(...parts)).toBe(ANY_SLOT);
    }
  });

  it("counts the bytes of a key and not its characters", () => {
    expect(slotOf("GET", bytesOf("emq:{größe}:pending"))).toBe(slot("emq:{größe}:pending"));
  });
});

describe("a CLUSTER SLOTS reply", () => {
  const requested = { host: "here", port: 1 };

  it("gives the primaries, with the queried host for one that has none", () => {
    const reply = [
      [0, 99, ["10.0.0.1", 7000, "id", []], ["10.0.0.2", 7000, "id", []]],
      [100, 199, [null, 7001, "id"]],
      [200, 299, ["?", 7002, "id"]],
    ];
    expect(slotRanges(reply, requested)).toEqual([
      { first: 0, last: 99, address: "10.0.0.1:7000" },
      { first: 100, last: 199, address: "here:7001" },
      { first: 200, last: 299, address: "here:7002" },
    ]);
  });

  it("is ignored if no slot is served or it is malformed", () => {
    for (const reply of [[], null, "OK", [["x"]], [[0, 1, "no list"]]]) {
      expect(() => slotRanges(reply, requested)).toThrow(
        expect.objectContaining({ code: "server_busy", retryable: true }),
      );
    }
  });

  it("splits addresses at the last colon, so that IPv6 works", () => {
    expect(parseAddress("::1:7000", "")).toEqual({ host: "::1", port: 7000 });
    expect(parseAddress("host", "")).toBeUndefined();
    expect(parseAddress("host:0", "")).toBeUndefined();
  });
});
