/** A process that was frozen for ten minutes, while a NAT dropped its connections without telling either side. */

import { Redis } from "ioredis";
import { expect, it, onTestFinished } from "vitest";
import { Queue, Worker } from "../../../src/index.ts";
import type { ValkeyConnection, ValkeyEngineOptions } from "../../../src/storage/valkey/valkey-engine.ts";
import { type FaultProxy, startFaultProxy } from "../../support/server/fault-proxy.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { closing, ownServer } from "../integration/connection/everyday-use.ts";
import { openEngine, recordingPorts } from "../integration/valkey/setup-engine.ts";
import { startProxies } from "./cluster-case.ts";

const host = "127.0.0.1";

const proxyFor = async ({ port }: TestServer) => closing(await startFaultProxy({ port: port! }));

async function producer(connection: ValkeyConnection, proxies: FaultProxy[], more: Partial<ValkeyEngineOptions> = {}) {
  const real = recordingPorts();
  let aheadMs = 0;
  const ports = { ...real, clock: { ...real.clock, now: () => real.clock.now() + aheadMs } };
  const engine = openEngine({ connection, ports, commandTimeoutMs: 5000, ...more });
  await engine.nodeStatus().ready();
  // In a cluster of three, each queue is on another primary.
  const queues = ["mail", "bills", "images"].map((name) => closing(new Queue(name, { connection: engine })));
  const add = () => Promise.all(queues.map((queue) => queue.add("send", 1)));
  await add();
  const freeze = async ({ drops = true } = {}) => {
    // The replies to background calls come before this one.
    await Promise.all(queues.map((queue) => queue.getJobCounts()));
    aheadMs += 600_000;
    if (drops) for (const proxy of proxies) proxy.inject({ does: "silence" }).lift();
  };
  const expectAddsAfterFreeze = async () => {
    await freeze();
    await add();
    for (const queue of queues) expect(await queue.getJobCounts("pending")).toEqual({ pending: 2 });
    expect(real.logger.messages("warn")).toEqual([]);
  };
  return { engine, queue: queues[0]!, add, freeze, expectAddsAfterFreeze };
}

it.each<Partial<ValkeyEngineOptions>>([{}, { offline: "fail" }])(
  "adds at the first attempt with %o",
  async (options) => {
    const proxy = await proxyFor(await ownServer({ tcp: true }));
    await (await producer(proxy.url, [proxy], options)).expectAddsAfterFreeze();
  },
);

it("adds and scans at the first attempt on a cluster", async () => {
  const cluster = await startCluster({ hasReplicas: false });
  onTestFinished(() => cluster.stop());
  const proxies = await startProxies(cluster);
  const { engine, freeze, expectAddsAfterFreeze } = await producer(
    { cluster: [{ host, port: proxies[0]!.port }] },
    proxies,
  );
  await expectAddsAfterFreeze();
  await freeze();
  expect(await Promise.all((await engine.primaries()).map((run) => run(["PING"])))).toEqual(["PONG", "PONG", "PONG"]);
});

it("adds at the first attempt through Sentinel", async () => {
  const set = await startSentinel({ count: 1 });
  onTestFinished(() => set.stop());
  const [primary, sentinel] = [await proxyFor(set.primary), await proxyFor(set.sentinels[0]!)];
  await set.sentinels[0]!.command("SENTINEL", "MONITOR", "proxied", host, String(primary.port), "1");
  const connection = { name: "proxied", sentinels: [{ host, port: sentinel.port }] };
  await (await producer(connection, [primary, sentinel])).expectAddsAfterFreeze();
  // It must still hear of a failover.
  await until(() => sentinel.links("subscriber").some((link) => !link.isSilent));
});

async function lentClient(port: number): Promise<Redis> {
  const client = new Redis({ host, port, lazyConnect: true, enableReadyCheck: false }).on("error", () => {});
  onTestFinished(() => client.disconnect());
  await client.connect();
  return client;
}

it("adds at the first attempt with the user's client, and leaves that open", async () => {
  const proxy = await proxyFor(await ownServer({ tcp: true }));
  const client = await lentClient(proxy.port);
  const { stream } = client;
  await (await producer(client, [proxy])).expectAddsAfterFreeze();
  expect({ status: client.status, isOpen: stream.writable }).toEqual({ status: "ready", isOpen: true });
});

it("keeps using the socket of a client that has logged in with auth()", async () => {
  const server = await ownServer({ tcp: true });
  const client = await lentClient(server.port!);
  await client.config("SET", "requirepass", "secret");
  await client.auth("secret");
  const id = await client.client("ID");
  const { queue, add, freeze } = await producer(client, []);
  await freeze();
  await add();
  expect(await queue.getJobCounts("pending")).toEqual({ pending: 2 });
  expect(await client.client("ID")).toBe(id);
});

it("replaces the socket on which it waits for results", async () => {
  const server = await ownServer({ tcp: true });
  const proxy = await proxyFor(server);
  closing(new Worker("mail", () => "sent", { connection: server.url }));
  const { queue, freeze } = await producer(proxy.url, [proxy]);
  const request = async () => queue.result((await queue.add("send", 1, { keepResult: "1m" })).id);
  await request();
  await until(() => proxy.links("subscriber").length === 1);
  await freeze();
  expect(await request()).toBe("sent");
  // A heartbeat would take over 15 s to notice.
  await expect.poll(() => proxy.links("subscriber").some((link) => !link.isSilent), { timeout: 10_000 }).toBe(true);
});
