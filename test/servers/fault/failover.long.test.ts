/** Planned and unplanned failover under load, on Sentinel and Cluster: every acknowledged job must survive. */

import { setTimeout as pause } from "node:timers/promises";
import { Redis } from "ioredis";
import { describe, expect, it, onTestFinished } from "vitest";
import { Queue, type QueueOptions, Worker } from "../../../src/index.ts";
import { slot } from "../../../src/protocol/slot.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { recordingPorts } from "../integration/valkey/setup-engine.ts";

const QUEUE = "load";
const PRODUCERS = 16;
const durability = { replicas: 1, timeout: "60s" } as const;

/** Adds jobs from several loops, and records which adds resolved. */
function startLoad(options: QueueOptions) {
  const queue = new Queue(QUEUE, { retryOnDisconnect: "60s", logger: recordingPorts().logger, ...options });
  const acknowledged: string[] = [];
  const errors: unknown[] = [];
  const stop = new AbortController();
  const loops = Array.from({ length: PRODUCERS }, async () => {
    while (!stop.signal.aborted) {
      await queue.add("a", {}).then(
        ({ id }) => acknowledged.push(id),
        (error) => errors.push(error),
      );
      await pause(10);
    }
  });
  onTestFinished(async () => {
    stop.abort();
    await queue.close();
  });
  const progress = (): Promise<void> => {
    const goal = acknowledged.length + 500;
    return until(() => acknowledged.length >= goal || `adds have stopped: ${String(errors[0])}`);
  };
  /** Lets the load go on for a while, then counts the acknowledged jobs that `server` lacks. */
  const finish = async (server: TestServer) => {
    await progress();
    stop.abort();
    await Promise.all(loops);
    const stored = new Set((await server.command("ZRANGE", `emq:{${QUEUE}}:pending`, "0", "-1")) as string[]);
    return { lost: acknowledged.filter((id) => !stored.has(id)).length, errors };
  };
  return { progress, finish };
}

function untilPrimary(server: TestServer): Promise<void> {
  return until(async () => String(await server.command("ROLE").catch(() => "")).startsWith("master"));
}

/** Kills a primary that is ahead of its replica. The load without durability shows that the crash does lose writes. */
async function expectCrashSurvived(
  connection: string,
  { primary, replica }: Record<"primary" | "replica", TestServer>,
) {
  const durable = startLoad({ connection: { url: connection, durability } });
  const plain = startLoad({ connection });
  await durable.progress();
  await primary.command("ACL", "SETUSER", "default", "-psync", "-sync");
  await primary.command("CLIENT", "KILL", "TYPE", "replica");
  await plain.progress();
  await primary.kill();
  await untilPrimary(replica);
  // Durable adds need a replica again. A cluster node rejoins by itself; sentinels would take 10 s to demote it.
  await primary.start();
  if (primary.busPort === undefined) await primary.command("REPLICAOF", "127.0.0.1", String(replica.port));
  expect(await durable.finish(replica)).toEqual({ lost: 0, errors: [] });
  expect((await plain.finish(replica)).lost).toBeGreaterThan(0);
}

describe("Sentinel", { timeout: 120_000 }, () => {
  async function setup() {
    const set = await startSentinel({ downAfterMs: 2000 });
    onTestFinished(() => set.stop());
    const places = set.sentinels.map(({ port }) => ({ host: "127.0.0.1", port: port as number }));
    const url = `valkey-sentinel://${places.map(({ host, port }) => `${host}:${port}`).join(",")}/${set.name}`;
    return { ...set, places, url };
  }

  it("loses nothing in a planned failover, with or without durability, and moves every socket", async () => {
    const { url: connection, places, name, sentinels, replica } = await setup();
    const client = new Redis({ sentinels: places, name });
    onTestFinished(() => client.disconnect());
    const worker = new Worker("echo", () => "done", { connection });
    const echo = new Queue("echo", { connection });
    onTestFinished(async () => void (await Promise.all([worker.close(), echo.close()])));
    await echo.addAndWait("before", {});
    const loads = [{ connection }, { connection: { url: connection, durability } }, { connection: client }].map(
      startLoad,
    );
    await Promise.all(loads.map((load) => load.progress()));
    // The last sentinel leads, so the one that clients query first learns of the switch late.
    await until(async () => (await sentinels.at(-1)?.command("SENTINEL", "FAILOVER", name).catch(String)) === "OK");
    await untilPrimary(replica);
    const results = await Promise.all(loads.map((load) => load.finish(replica)));
    expect(results).toEqual(loads.map(() => ({ lost: 0, errors: [] })));
    expect(await echo.addAndWait("after", {})).toBe("done");
    await until(async () => String(await replica.command("CLIENT", "LIST")).includes("cmd=blpop"));
    expect(await replica.command("PUBSUB", "CHANNELS", "emq:*")).not.toEqual([]);
  });

  it("loses no durable add when the primary crashes", async () => {
    const set = await setup();
    await expectCrashSurvived(set.url, set);
  });
});

describe("Cluster", { timeout: 120_000 }, () => {
  async function setup() {
    const cluster = await startCluster({ nodeTimeoutMs: 3000 });
    onTestFinished(() => cluster.stop());
    const primary = await cluster.ownerOf(slot(`emq:{${QUEUE}}:`));
    const replica = cluster.replicas[cluster.primaries.indexOf(primary)] as TestServer;
    // A primary votes only for a node that it knows as a replica.
    const id = await cluster.idOf(primary);
    for (const node of cluster.primaries) {
      await until(async () => String(await node.command("CLUSTER", "NODES")).includes(`slave ${id}`));
    }
    return { url: cluster.url, primary, replica };
  }

  it("loses nothing in a planned failover, with or without durability", async () => {
    const { url: connection, replica } = await setup();
    const loads = [{ connection }, { connection: { url: connection, durability } }].map(startLoad);
    await Promise.all(loads.map((load) => load.progress()));
    await replica.command("CLUSTER", "FAILOVER");
    await untilPrimary(replica);
    for (const load of loads) expect(await load.finish(replica)).toEqual({ lost: 0, errors: [] });
  });

  it("loses no durable add when the primary crashes", async () => {
    const cluster = await setup();
    await expectCrashSurvived(cluster.url, cluster);
  });
});
