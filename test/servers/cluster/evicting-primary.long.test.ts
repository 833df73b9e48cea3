/** Each primary has its own eviction policy, in a cluster and after a Sentinel failover. */

import { expect, it, onTestFinished } from "vitest";
import { Queue } from "../../../src/index.ts";
import { RecordingLogger } from "../../../src/integrations/testing/test-ports.ts";
import { slot } from "../../../src/protocol/slot.ts";
import { startCluster } from "../../support/server/start-cluster.ts";
import { startSentinel } from "../../support/server/start-sentinel.ts";
import type { TestServer } from "../../support/server/start-server.ts";
import { until } from "../../support/until.ts";
import { closing } from "../integration/connection/everyday-use.ts";

const REFUSED = { code: "evicting_server" };
const logger = new RecordingLogger();

const setPolicy = (server: TestServer, policy: string) =>
  server.command("CONFIG", "SET", "maxmemory-policy", policy, "maxmemory", "64mb");

it("a cluster refuses only the queues of the primary that evicts, until that is corrected", async () => {
  const cluster = await startCluster({ hasReplicas: false });
  onTestFinished(() => cluster.stop());
  const [risky, safe] = [await cluster.ownerOf(slot("a")), await cluster.ownerOf(slot("b"))];
  expect(risky).not.toBe(safe);
  await setPolicy(risky, "allkeys-lru");
  const open = (name: string) => closing(new Queue(name, { connection: cluster.url, logger }));
  const [onRisky, onSafe] = [open("a"), open("b")];
  await expect(onRisky.add("send", {})).rejects.toMatchObject(REFUSED);
  await onSafe.add("send", {});
  expect([await onRisky.getProblems(), await onSafe.getProblems()]).toMatchObject([[REFUSED], []]);
  await setPolicy(risky, "noeviction");
  await onRisky.add("send", {});
  expect([await onRisky.count(), await onSafe.count()]).toEqual([1, 1]);
});

it("a promoted replica that evicts gets no job", async () => {
  const set = await startSentinel();
  onTestFinished(() => set.stop());
  await setPolicy(set.replica, "allkeys-lru");
  const connection = `valkey-sentinel://${set.sentinels.map(({ port }) => `127.0.0.1:${port}`).join(",")}/${set.name}`;
  const queue = closing(new Queue("mail", { connection, logger }));
  await queue.add("send", {});
  await until(async () => (await set.replica.command("ZCARD", "emq:{mail}:pending")) === 1);
  await set.primary.stop();
  const codeOfAdd = () => queue.add("send", {}).catch((error: { code: string }) => error.code);
  await until(async () => (await codeOfAdd()) === REFUSED.code);
  expect(await queue.count()).toBe(1);
  await setPolicy(set.replica, "noeviction");
  await queue.add("send", {});
  expect(await queue.count()).toBe(2);
});
