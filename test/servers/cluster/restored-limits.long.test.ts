/** Declared limits come back with an empty cluster primary, and with an empty primary behind Sentinel. */

import { expect, it, onTestFinished } from "vitest";
import { slot } from "../../../src/protocol/index.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import { until } from "../../support/until.ts";
import { startLimitedWorker } from "../integration/valkey/restored-limits.ts";

it("a cluster primary that restarts empty gets its queue's limits, and other queues keep a removal", async () => {
  const server = { config: { "cluster-require-full-coverage": "no" } };
  const cluster = await startCluster({ primaries: 2, hasReplicas: false, server, nodeTimeoutMs: 1_200_000 });
  onTestFinished(() => cluster.stop());
  // One queue on each primary.
  const [lost, kept] = [
    await startLimitedWorker(cluster.url, { name: "a" }),
    await startLimitedWorker(cluster.url, { name: "b" }),
  ];
  const [owner, other] = [await cluster.ownerOf(slot("a")), await cluster.ownerOf(slot("b"))];
  expect(owner).not.toBe(other);
  await kept.queue.setLimits({ concurrency: null });
  await lost.survive(() => owner.restart());
  expect(await lost.limitAtNextJob()).toBe(2);
  await kept.survive(() => other.command("CLIENT", "KILL", "TYPE", "normal"));
  expect(await kept.limitAtNextJob()).toBeUndefined();
});

it("a queue keeps a removal if another primary restarts empty during its own outage", async () => {
  const server = { config: { "cluster-require-full-coverage": "no" } };
  const cluster = await startCluster({ primaries: 2, hasReplicas: false, server, nodeTimeoutMs: 1_200_000 });
  onTestFinished(() => cluster.stop());
  const [lost, own] = [await cluster.ownerOf(slot("a")), await cluster.ownerOf(slot("b"))];
  const { queue, logger, limitAtNextJob, survive } = await startLimitedWorker(cluster.url, { name: "b" });
  await queue.setLimits({ concurrency: null });
  await survive(async () => {
    await own.command("SAVE");
    await own.kill();
    await lost.restart();
    await until(() => logger.lines.some(({ fields }) => fields["code"] === "DATA_LOST"));
    await own.start();
  });
  expect(await limitAtNextJob()).toBeUndefined();
});

it("behind Sentinel, an empty primary gets the limits, and a failover keeps a removal", async () => {
  const set = await startSentinel({ downAfterMs: 60_000 });
  onTestFinished(() => set.stop());
  const { primary, replica, sentinels, name } = set;
  const url = `valkey-sentinel://${sentinels.map(({ port }) => `127.0.0.1:${port}`).join(",")}/${name}`;
  const { queue, limitAtNextJob, survive } = await startLimitedWorker(url);
  // The full synchronisation of a replica can leave a snapshot, which a restart would load.
  await survive(async () => {
    await primary.command("FLUSHALL");
    await primary.command("SAVE");
    await primary.restart();
  });
  expect(await limitAtNextJob()).toBe(2);
  await queue.setLimits({ concurrency: null });
  await until(async () => String(await primary.command("INFO", "replication")).includes("state=online"));
  // Writes are replicated in order, so a replica with this key also has the removal.
  await primary.command("SET", "marker", "1");
  await until(async () => (await replica.command("EXISTS", "marker")) === 1);
  await survive(() => until(() => sentinels[0]!.command("SENTINEL", "FAILOVER", name).then(Boolean, () => false)));
  expect(await limitAtNextJob()).toBeUndefined();
}, 120_000);
