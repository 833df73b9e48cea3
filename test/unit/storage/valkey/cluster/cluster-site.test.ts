/** A cluster's sockets through outages and moving slots. `test/servers/cluster` does the same with real servers. */

import { describe, expect, it, vi } from "vitest";
import { Dispatcher } from "../../../../../src/storage/valkey/call/dispatch.ts";
import { NativeForm } from "../../../../../src/storage/valkey/call/native-form.ts";
import { keySlot } from "../../../../../src/storage/valkey/cluster/call-slot.ts";
import { ClusterMap } from "../../../../../src/storage/valkey/cluster/cluster-map.ts";
import { ClusterSite, WAKE_LINES_MAX } from "../../../../../src/storage/valkey/cluster/cluster-site.ts";
import { passFence } from "../../../../../src/storage/valkey/fence.ts";
import type { SiteOptions } from "../../../../../src/storage/valkey/site.ts";
import { Subscriber } from "../../../../../src/storage/valkey/subscriber.ts";
import { EventLoop } from "../../../../support/event-loop.ts";
import { A, B, C, FakeCluster, VERSION_SLOT } from "./fake-cluster.ts";

const KEY = "emq:{mail}:wake";
const SLOT = keySlot(KEY);

async function connect(cluster = new FakeCluster(), wireVersion = "4") {
  const { ports } = cluster;
  const map = new ClusterMap();
  const dispatcher = new Dispatcher({
    // It checks for stalls and silence only on a clock that can be late.
    ports: new EventLoop(ports).ports,
    name: cluster.name,
    offline: "wait",
    timeoutMs: 5000,
    pendingMax: 1000,
    unconfirmedCount: () => 0,
    whyDown: () => undefined,
    onReadonly: () => undefined,
    form: new NativeForm({ mode: "off", wireVersion, logger: ports.logger, isCluster: true }),
    route: map,
  });
  const subscriber = new Subscriber({ ports, timeoutMs: 5000, start: () => site.startSubscriber() });
  /** What the engine was last notified of. */
  const seen = { up: [] as boolean[], failure: undefined as unknown };
  const options: SiteOptions = {
    ports,
    dispatcher,
    subscriber,
    wireVersion,
    heartbeatMs: 1000,
    durableWrites: undefined,
    fence: (run) => passFence(run, { wireVersion, isReadonly: false }),
    inspect: async (run) => void (await run(["INFO"])),
    probe: async (run) => void (await run(["MODULE"])),
    checkRestart: () => undefined,
    onChange: () => (seen.up = (["any", "every", VERSION_SLOT, SLOT] as const).map((scope) => site.isUp(scope))),
    onFinal: (error) => (seen.failure = error),
  };
  const site: ClusterSite = new ClusterSite(options, map, () => Promise.resolve(cluster));
  site.start();
  await ports.clock.advance(0);
  return {
    cluster,
    site,
    subscriber,
    seen,
    clock: ports.clock,
    read: () => dispatcher.run(["GET", KEY]),
    nodes: (role?: "command" | "blocking" | "subscriber") => cluster.sockets(role).map(({ address }) => address),
    sent: (text: string) => cluster.commands.filter((command) => command.includes(text)),
  };
}

describe("command sockets", () => {
  it("connects once to each primary, is idle while all are up, and leaves nothing open", async () => {
    const { site, seen, clock, read, nodes, sent } = await connect();
    expect(seen.up).toEqual([true, true, true, true]);
    expect([await read(), site.ownerOf(SLOT), nodes().sort()]).toEqual([B, B, [A, B]]);
    await Promise.all(site.primaries().map((run) => run(["DBSIZE"])));
    expect(sent("DBSIZE").sort()).toEqual([`${A} DBSIZE`, `${B} DBSIZE`]);
    await clock.advance(1000);
    const refreshes = sent("CLUSTER").length;
    await clock.advance(20_000);
    expect(sent("CLUSTER")).toHaveLength(refreshes);
    site.renew();
    await clock.advance(100);
    expect(sent("CLUSTER")).toHaveLength(refreshes + 1);
    site.renew();
    await site.close();
    await clock.advance(5000);
    expect([nodes(), sent("CLUSTER").length]).toEqual([[], refreshes + 1]);
  });

  it("loses only the slots of a stopped primary, and sends a waiting call to its successor", {
    tags: "slow",
  }, async () => {
    const { cluster, site, seen, clock, read, sent } = await connect();
    await clock.advance(1000);
    cluster.commands.length = 0;
    cluster.stop(B);
    expect(seen.up).toEqual([true, false, true, false]);
    const reply = read();
    await clock.advance(3600);
    // After 100, 300, 700, 1500, 2500 and 3500 ms.
    expect(sent("CLUSTER")).toHaveLength(6);
    for (const scope of [SLOT, "every"] as const) expect(String(site.causeOf(scope))).toContain(`ECONNREFUSED ${B}`);
    expect(site.causeOf(VERSION_SLOT)).toBeUndefined();
    const everywhere = Promise.all(site.primaries().map((run) => run(["DBSIZE"])));
    await expect(everywhere).rejects.toMatchObject({ code: "disconnected" });
    cluster.owner = C;
    await clock.advance(1000);
    expect([await reply, seen.up]).toEqual([C, [true, true, true, true]]);
    expect(sent("MODULE")).toEqual([`${A} MODULE`, `${C} MODULE`]);
  });

  it("follows a redirect, and keeps the former owner's socket for a while", async () => {
    const { cluster, clock, read, nodes } = await connect();
    cluster.owner = C;
    const reply = read();
    await clock.advance(9000);
    expect([await reply, nodes().sort()]).toEqual([C, [A, B, C]]);
    await clock.advance(2000);
    expect(nodes()).toEqual([A, C]);
  });

  it("warns once in each outage of all nodes, and inspects a node only once", { tags: "slow" }, async () => {
    const { cluster, seen, clock, sent } = await connect();
    const warn = vi.spyOn(cluster.ports.logger, "warn");
    for (const outages of [1, 2]) {
      for (const address of [A, B]) cluster.stop(address);
      await clock.advance(2000);
      expect(seen.up).not.toContain(true);
      expect(warn.mock.calls.filter(([text]) => text.startsWith("No cluster node"))).toHaveLength(outages);
      cluster.down.clear();
      await clock.advance(10_000);
      expect(seen.up).not.toContain(false);
    }
    expect(sent("INFO")).toHaveLength(2);
  });

  it("starts without a silent primary after a short wait", async () => {
    const cluster = new FakeCluster();
    cluster.owner = C;
    cluster.silent.add(C);
    const { seen, clock } = await connect(cluster);
    await clock.advance(1499);
    expect(seen.up).not.toContain(true);
    await clock.advance(1);
    expect(seen.up).toEqual([true, false, true, false]);
  });

  it("keeps trying seeds that do not reply", async () => {
    const cluster = new FakeCluster();
    cluster.silent.add(A).add(B);
    const { site, seen, clock } = await connect(cluster);
    await clock.advance(6000);
    expect(site.causeOf("any")).toMatchObject({ code: "timeout" });
    cluster.silent.clear();
    await clock.advance(100);
    expect([seen.up, site.causeOf("any")]).toEqual([[true, true, true, true], undefined]);
  });

  it.each([
    ["ERR This instance has cluster support disabled", "invalid_connection"],
    ["NOAUTH Authentication required.", "auth"],
  ])("gives up on %s only if it has never connected", async (rejection, code) => {
    const { cluster, site, seen, clock } = await connect();
    cluster.rejection = rejection;
    site.renew();
    const late = await connect(cluster);
    await clock.advance(1000);
    expect([seen.failure, late.seen.failure]).toMatchObject([undefined, { code }]);
  });
});

describe("a server that would lose writes", () => {
  it("gets no call if it belongs to another cluster, and has taken a primary's address", async () => {
    const { cluster, clock, read, sent } = await connect();
    cluster.stop(B);
    cluster.down.delete(B);
    cluster.strangers.add(B);
    cluster.commands.length = 0;
    const reply = read();
    await clock.advance(2000);
    cluster.owner = C;
    await clock.advance(1000);
    expect([await reply, new Set(sent(`${B} `))]).toEqual([C, new Set([`${B} CLUSTER SLOTS`])]);
  });

  it.for([
    ["is not believed if it was replaced", C, ["disconnected", C]],
    ["fails no call if it is still the primary", B, [B, B]],
  ] as const)("after a pause, %s", async ([, owner, expected]) => {
    const { cluster, clock, read } = await connect();
    await clock.advance(1000);
    cluster.paused.add(B);
    const reply = read().catch(({ code }: { code: string }) => code);
    cluster.owner = owner;
    await clock.advance(2000);
    cluster.wake(B);
    await clock.advance(0);
    expect([await reply, await read()]).toEqual(expected);
  });
});

describe("the version check", () => {
  it("keeps a client of another version off every primary", async () => {
    const { site, seen } = await connect(new FakeCluster(), "5");
    expect([seen.failure, site.isUp("any")]).toMatchObject([{ code: "fence" }, false]);
  });

  it.each([
    ["4", true],
    ["5", false],
  ])("while the key's primary is down, lets version %s connect: %s", { tags: "slow" }, async (version, isUp) => {
    const { cluster, clock } = await connect();
    cluster.stop(A);
    const { site } = await connect(cluster, version);
    await clock.advance(2000);
    expect(site.isUp(SLOT)).toBe(isUp);
  });

  it("lets only a client that has passed it use a new primary meanwhile", { tags: "slow" }, async () => {
    const { cluster, site, clock } = await connect();
    cluster.stop(A);
    cluster.owner = C;
    const late = await connect(cluster);
    expect(late.site.isUp(SLOT)).toBe(false);
    await clock.advance(2000);
    expect([site.ownerOf(SLOT), site.isUp(SLOT)]).toEqual([C, true]);
  });
});

describe("blocking sockets and Pub/Sub", () => {
  it("wakes a worker from its queue's new owner, and closes the socket with its last listener", async () => {
    const { cluster, site, clock, nodes, sent } = await connect();
    const onToken = vi.fn();
    const [handle, other] = [
      site.listen(KEY, { onToken, onLost: vi.fn() }),
      site.listen(KEY, { onToken: vi.fn(), onLost: vi.fn() }),
    ];
    handle.arm();
    await clock.advance(200);
    expect([nodes("blocking"), handle.isConnected]).toEqual([[B], true]);
    cluster.owner = C;
    cluster.sockets("blocking")[0]!.session.reject(`MOVED ${SLOT} ${C}`);
    await Promise.all([other.close(), other.close(), clock.advance(1000)]);
    handle.arm();
    await clock.advance(0);
    expect(nodes("blocking")).toEqual([C]);
    onToken.mockClear();
    cluster.sockets("blocking")[0]!.session.reply([KEY, "1"]);
    await clock.advance(0);
    expect(onToken).toHaveBeenCalledOnce();
    handle.arm();
    await clock.advance(0);
    await Promise.all([handle.close(), clock.advance(1000)]);
    expect([nodes("blocking"), sent("UNBLOCK")]).toEqual([[], [`${C} CLIENT UNBLOCK 1`]]);
  });

  it("limits their number, and passes a free one on", async () => {
    const { site, clock, nodes, sent } = await connect();
    const keys = Array.from({ length: WAKE_LINES_MAX + 1 }, (_, at) => `emq:{q${at}}:wake`);
    const handles = keys.map((key) => site.listen(key, { onToken: vi.fn(), onLost: vi.fn() }));
    for (const handle of handles) handle.arm();
    await clock.advance(0);
    expect([nodes("blocking").length, sent(keys.at(-1)!)]).toEqual([WAKE_LINES_MAX, []]);
    await Promise.all([handles[0]!.close(), clock.advance(100)]);
    expect([nodes("blocking").length, handles.at(-1)!.isConnected]).toEqual([WAKE_LINES_MAX, true]);
    await Promise.all([site.endWaits().then(() => site.close()), clock.advance(1000)]);
    expect(nodes()).toEqual([]);
  });

  it("subscribes again on another node when its own stops", async () => {
    const { cluster, site, subscriber, clock, nodes, sent } = await connect();
    const onMessage = vi.fn();
    await Promise.all([subscriber.subscribe("news", onMessage), clock.advance(0)]);
    cluster.stop(nodes("subscriber")[0]!);
    await clock.advance(3000);
    cluster.sockets("subscriber")[0]!.events.onMessage("news", "hello");
    expect(sent("SUBSCRIBE").sort()).toEqual([`${A} SUBSCRIBE news`, `${B} SUBSCRIBE news`]);
    expect(onMessage.mock.calls).toEqual([["hello"]]);
    await site.close();
    expect(nodes()).toEqual([]);
  });
});
