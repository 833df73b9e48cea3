/** An engine on the caller's cluster client. Node `a` owns the version key, and node `b` the queue. */

import { describe, expect, it, vi } from "vitest";
import { errorFromReply } from "../../../../../src/core/engine/rejection.ts";
import { EchoMQError } from "../../../../../src/protocol/errors.ts";
import { VERSION_KEY } from "../../../../../src/protocol/key-names.ts";
import { keySlot } from "../../../../../src/storage/valkey/cluster/call-slot.ts";
import { ClusterFence } from "../../../../../src/storage/valkey/cluster/cluster-fence.ts";
import { behindNat } from "../../../../../src/storage/valkey/cluster/node-source.ts";
import type { RunCommand } from "../../../../../src/storage/valkey/fence.ts";
import { FakeNetwork, HELD, outcomeOf, replyError } from "../fake-library.ts";
import { FakeCluster, VERSION_SLOT } from "./fake-cluster.ts";

const BASE = "emq:{mail}:";
const SLOT = keySlot(BASE);
const REPLICATED = { replicas: 1, fsync: false, claims: false, timeoutMs: 3000 };
const IGNORE = { onToken() {}, onEntry() {}, onLost() {} };

function setup(options: Readonly<Record<string, unknown>> = {}, hosts = ["a", "b", "c"]) {
  const network = new FakeNetwork();
  const members = hosts.map((host) => network.client({ host }));
  const connection = Object.assign(network.client(options), { isCluster: true, members });
  const moveQueueTo = (host: string) =>
    network.on(/CLUSTER SLOTS/, [
      [VERSION_SLOT, VERSION_SLOT, ["a", 1]],
      [SLOT, SLOT, [host, 1]],
    ]);
  moveQueueTo("b");
  network.on(/^[bc] GET \{emq\}:version/, replyError(`MOVED ${VERSION_SLOT} a:1`));
  return { network, clock: network.clock, connection, moveQueueTo };
}

describe("the caller's cluster client", () => {
  it("is connected if it is lazy, and its nodes are duplicated", async () => {
    const { network, connection } = setup();
    connection.status = "wait";
    const engine = await network.connect({ connection });
    await engine.command(["GET", `${BASE}meta`]);
    await engine.command(["DBSIZE"], BASE);
    await engine.command(["DBSIZE"], VERSION_KEY);
    expect([engine.isCluster, connection.status, network.sent(/^caller/)]).toEqual([true, "ready", []]);
    expect(network.sent(/meta|DBSIZE/)).toEqual([`b GET ${BASE}meta`, "b DBSIZE", "a DBSIZE"]);
  });

  it.each([{ keyPrefix: "app:" }, { redisOptions: { keyPrefix: "app:" } }])("is rejected with %j", async (options) => {
    const { network, connection } = setup(options);
    await expect(network.connect({ connection })).rejects.toMatchObject({ code: "invalid_connection" });
  });

  it("is accepted with empty key prefixes", async () => {
    const { network, connection } = setup({ keyPrefix: "", redisOptions: { keyPrefix: null } });
    expect((await network.connect({ connection })).state).toBe("ready");
  });

  it("is asked to look for a node that it does not know yet", async () => {
    const { network, clock, connection } = setup({}, ["a"]);
    const status = (await network.connect({ connection })).nodeStatus(BASE);
    const cause = new Error("the cluster client does not know this node yet");
    expect([status.state, status.whyDown, connection.refreshCount]).toEqual(["down", cause, 1]);
    connection.members.push(network.client({ host: "b" }));
    await clock.advance(100);
    expect([status.state, connection.refreshCount]).toEqual(["ready", 1]);
  });

  it("knows a node by the address that its natMap gives", async () => {
    const { network, connection } = setup({ natMap: { "b:1": { host: "c", port: 1 } } }, ["a", "c"]);
    await (await network.connect({ connection })).command(["DBSIZE"], BASE);
    expect(network.sent(/DBSIZE/)).toEqual(["c DBSIZE"]);
  });
});

it.each([
  [undefined, ["a:1", "b:1"]],
  [{ "a:1": { host: "outside", port: 9 } }, ["outside:9", "b:1"]],
  [(address: string) => (address === "b:1" ? { host: "outside", port: 9 } : null), ["a:1", "outside:9"]],
])("a natMap changes the addresses that it knows, and no others (%#)", (natMap, expected) => {
  const source = behindNat(new FakeCluster(), natMap);
  expect(["a:1", "b:1"].map((address) => source.client(address).name)).toEqual(expected);
});

describe("the primaries", () => {
  it("go down and come back independently", async () => {
    const { network, clock, connection } = setup();
    const engine = await network.connect({ connection });
    const statuses = [engine, engine.nodeStatus(VERSION_KEY), engine.nodeStatus(BASE), engine.nodeStatus()];
    network.down.add("b");
    await network.reset("b");
    expect(statuses.map(({ state }) => state)).toEqual(["ready", "ready", "down", "down"]);
    const ready = outcomeOf(engine.nodeStatus(BASE).ready());
    network.down.clear();
    await clock.advance(200);
    expect([statuses.filter(({ state }) => state !== "ready"), "value" in ready]).toEqual([[], true]);
    await Promise.all((await engine.primaries()).map((run) => run(["DBSIZE"])));
    expect(network.sent(/DBSIZE/)).toEqual(["a DBSIZE", "b DBSIZE"]);
    await engine.close();
    await expect(engine.nodeStatus("emq:{other}:").ready()).rejects.toMatchObject({ code: "closed" });
  });

  it("each have their own count of data losses", async () => {
    const { network, connection } = setup();
    const engine = await network.connect({ connection });
    const empty = "role:master loading:0 aof_enabled:0 rdb_last_load_keys_loaded:0 second_repl_offset:-1";
    network.on(/^b INFO$/, `run_id:second ${empty}`.replaceAll(" ", "\r\n"));
    network.on(/^a GET \{emq\}:version/, null, 1);
    await network.reset("b");
    const counts = [BASE, VERSION_KEY, "emq:{unserved}:"].map((key) => engine.countDataLosses(key));
    expect(await Promise.all(counts)).toEqual([1, 0, 0]);
  });

  it("confirm their own writes, and fail them when they are lost", async () => {
    const { network, clock, connection } = setup();
    network.on(/WAIT 1/, HELD);
    const engine = await network.connect({ connection, durability: REPLICATED });
    const adds = [BASE, "{emq}:queues"].map((key) => outcomeOf(engine.act("ADMIT", [key], [])));
    await clock.settle();
    expect(network.held).toEqual(["a WAIT 1 1000", "b WAIT 1 1000"]);
    await network.reset("b");
    await network.release(/^a WAIT/, 1);
    expect(adds).toEqual([{ code: "disconnected" }, { value: 1 }]);
  });

  it("may join later without WAIT, which then fails only their own adds", async () => {
    const { network, clock, connection, moveQueueTo } = setup();
    network.on(/^c WAIT/, replyError("ERR unknown command 'WAIT'"));
    const engine = await network.connect({ connection, durability: REPLICATED });
    moveQueueTo("c");
    network.on(/^b EVALSHA/, replyError(`MOVED ${SLOT} c:1`));
    const add = outcomeOf(engine.act("ADMIT", [BASE], []));
    await clock.advance(100);
    expect([add, engine.state]).toEqual([{ code: "not_durable" }, "ready"]);
  });
});

describe("a queue's blocking sockets", () => {
  it("serve all its streams together, and close with the last reader", async () => {
    const { network, clock, connection } = setup();
    const engine = await network.connect({ connection });
    const onEntry = vi.fn();
    const one = engine.listenForEntries(`${BASE}one`, { onEntry, onLost() {} });
    const two = engine.listenForEntries(`${BASE}two`, IGNORE);
    one.arm("1-0");
    two.arm("2-0");
    await clock.settle();
    expect(network.held).toEqual([`b XREAD COUNT 1 BLOCK 1000 STREAMS ${BASE}one ${BASE}two 1-0 2-0`]);
    two.disarm();
    await network.release(/XREAD/, [[`${BASE}one`, []]]);
    await one.close();
    expect([onEntry.mock.calls.length, network.held, network.sockets.length]).toEqual([1, [], 3]);
    await two.close();
    expect(network.sockets).toHaveLength(2);
  });

  it.each([`MOVED ${SLOT} c:1`, "CLUSTERDOWN Hash slot not served"])("follow its slot after %s", async (text) => {
    const { network, clock, connection, moveQueueTo } = setup();
    const engine = await network.connect({ connection });
    engine.listenForEntries(`${BASE}one`, IGNORE).arm("1-0");
    await clock.advance(1000);
    moveQueueTo("c");
    await network.release(/XREAD/, replyError(text));
    await clock.advance(300);
    expect(network.held).toEqual([`c XREAD COUNT 1 BLOCK 1000 STREAMS ${BASE}one 1-0`]);
    expect(network.ports.logger.lines).toEqual([]);
  });

  it("stop taking signals once its worker is disarmed, and put back one that arrives on closing", async () => {
    const { network, clock, connection } = setup();
    const engine = await network.connect({ connection });
    const handle = engine.listenForWake(`${BASE}wake`, IGNORE);
    handle.arm();
    await clock.settle();
    handle.disarm();
    await clock.advance(10);
    expect([network.held, network.sent(/UNBLOCK/)]).toEqual([[], ["b CLIENT UNBLOCK 7"]]);
    handle.arm();
    await clock.settle();
    network.on(/UNBLOCK/, replyError("NOPERM no unblock"));
    await Promise.all([engine.close(), network.release(/BLPOP/, [`${BASE}wake`, "1"])]);
    expect(network.sent(/LPUSH/)).toEqual([`b LPUSH ${BASE}wake 1`]);
  });
});

describe("the version check on a node that does not hold the key", () => {
  const MOVED = errorFromReply("MOVED 1 a:1");
  const TIMEOUT = new EchoMQError("timeout", "No reply.");

  it.each<[string, Error, Error | undefined, string[], string]>([
    ["the owner confirms the version", MOVED, undefined, [], "marked"],
    ["the key is migrating", errorFromReply("ASK 1 a:1"), undefined, [], "marked"],
    ["the node is loading", errorFromReply("LOADING"), undefined, ["EVALSHA_RO"], "server_busy"],
    ["the owner has another version", MOVED, new EchoMQError("fence", "Other."), ["EVALSHA_RO"], "fence"],
    ["the owner is silent and the node has a marker", MOVED, TIMEOUT, ["EVALSHA_RO"], "passed"],
    ["the owner is lost and Redis 6.2 has one", MOVED, new EchoMQError("disconnected", "Lost."), ["EVALSHA"], "passed"],
    ["the owner is silent and there is no marker", MOVED, TIMEOUT, [], "server_busy"],
  ])("when %s", async (_, onNode, onOwner, finding, expected) => {
    const sent: string[] = [];
    const node: RunCommand = ([name = ""]) => {
      sent.push(name);
      return finding.includes(name) ? Promise.resolve(1) : Promise.reject(errorFromReply("NOPERM"));
    };
    const check = (run: RunCommand) => {
      const error = run === node ? onNode : onOwner;
      return error === undefined ? Promise.resolve() : Promise.reject(error);
    };
    const reachOwner = () => Promise.resolve(() => Promise.resolve(null));
    const fence = new ClusterFence({ wireVersion: "4", check, reachOwner });
    const code = await fence.pass(node, "b:1").catch((error: EchoMQError) => error.code);
    fence.mark(node);
    expect(sent.includes("SCRIPT") ? "marked" : (code ?? "passed")).toBe(expected);
  });

  it.each([
    { reply: "OOM full", expected: ["SCRIPT", "EVAL_RO"] },
    { reply: "NOPERM no load", expected: ["SCRIPT"] },
  ])("sends $expected to leave the marker if the node replies $reply", async ({ reply, expected }) => {
    const sent: string[] = [];
    const node: RunCommand = ([name = ""]) => {
      sent.push(name);
      return Promise.reject(errorFromReply(reply));
    };
    const fence = new ClusterFence({ wireVersion: "4", check: async () => {}, reachOwner: async () => node });
    await fence.pass(node, "b:1");
    fence.mark(node);
    await new FakeNetwork().clock.settle();
    expect(sent).toEqual(expected);
  });
});
