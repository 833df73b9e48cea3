/** Real Sentinel and Cluster deployments, and the two events that the tests put them through. */

import { setTimeout as pause } from "node:timers/promises";
import { type FaultProxy, startFaultProxy } from "../../../support/server/fault-proxy.ts";
import { startCluster } from "../../../support/server/start-cluster.ts";
import { startLoneSentinel, startSentinel } from "../../../support/server/start-sentinel.ts";
import { startReplica, type TestServer } from "../../../support/server/start-server.ts";
import { until } from "../../../support/until.ts";

/** Only the test starts a failover, however busy the machine is. */
const FAILURE_DETECTION_MS = 600_000;

/** Longer than the default command timeout, so that replies arrive after their calls have given up. */
const PAUSE_MS = 6000;

const LAG_MS = 2500;

export interface Deployment {
  readonly url: string;
  /** The same servers, behind `proxies`. */
  readonly proxiedUrl: string;
  readonly proxies: readonly FaultProxy[];
  readonly primaries: readonly TestServer[];
  /** The primary that fails, and its replica. */
  readonly victim: TestServer;
  readonly replica: TestServer;
  /** Returns a queue name that starts with `name` and is on the victim, or on another shard if there is one. */
  readonly queueOn: (shard: "victim" | "other", name: string) => Promise<string>;
  /** Promotes the replica of the dead victim, and gives it a replica of its own. */
  readonly failOver: () => Promise<void>;
}

type OnFinished = (stop: () => Promise<void>) => void;

export async function sentinelDeployment(onFinished: OnFinished): Promise<Deployment> {
  // A second sentinel would still trust the dead primary, and demote the promoted replica again.
  const set = await startSentinel({ downAfterMs: FAILURE_DETECTION_MS, count: 1 });
  onFinished(() => set.stop());
  const { primary, replica, sentinels } = set;
  const proxy = await startFaultProxy({ port: primary.port });
  onFinished(() => proxy.close());
  const [leader] = sentinels;
  await leader.command("SENTINEL", "SET", set.name, "failover-timeout", String(FAILURE_DETECTION_MS));
  await leader.command("SENTINEL", "MONITOR", "proxied", "127.0.0.1", String(proxy.port), "2");
  await leader.command("SENTINEL", "SET", "proxied", "down-after-milliseconds", String(FAILURE_DETECTION_MS));
  const formerPrimary = await startFaultProxy({ port: primary.port });
  onFinished(() => formerPrimary.close());
  formerPrimary.inject({ does: "refuse" });
  const stale = await startLoneSentinel(formerPrimary.port);
  onFinished(() => stale.stop());
  return {
    url: `valkey-sentinel://127.0.0.1:${stale.port},127.0.0.1:${leader.port}/${set.name}`,
    proxiedUrl: `valkey-sentinel://127.0.0.1:${leader.port}/proxied`,
    proxies: [proxy],
    primaries: [primary],
    victim: primary,
    replica,
    queueOn: (_, name) => Promise.resolve(name),
    async failOver() {
      // Under its second name the dead primary still counts as healthy, and the replica would be demoted again.
      await leader.command("SENTINEL", "REMOVE", "proxied");
      await until(async () => {
        await leader.command("SENTINEL", "FAILOVER", set.name).catch(String);
        await pause(200);
        return await isPrimary(replica);
      });
      const replacement = await startReplica(replica);
      onFinished(() => replacement.stop());
    },
  };
}

export async function clusterDeployment(onFinished: OnFinished): Promise<Deployment> {
  const cluster = await startCluster({ primaries: 2 });
  onFinished(() => cluster.stop());
  const { primaries, replicas } = cluster;
  const nodes = [...primaries, ...replicas];
  const proxies = await Promise.all(nodes.map(({ port }) => startFaultProxy({ port })));
  onFinished(async () => void (await Promise.all(proxies.map((proxy) => proxy.close()))));
  for (const proxy of proxies) proxy.ports = new Map(nodes.map(({ port }, at) => [port, proxies[at].port]));
  const [[victim], [replica]] = [primaries, replicas];
  return {
    url: cluster.url,
    proxiedUrl: `valkey-cluster://127.0.0.1:${proxies[0].port},127.0.0.1:${proxies[1].port}`,
    proxies,
    primaries,
    victim,
    replica,
    async queueOn(shard, name) {
      for (let at = 0; ; at++) {
        const owner = await cluster.ownerOf(Number(await victim.command("CLUSTER", "KEYSLOT", `${name}${at}`)));
        if ((owner === victim) === (shard === "victim")) return `${name}${at}`;
      }
    },
    async failOver() {
      // Two shards cannot outvote a dead one.
      await replica.command("CLUSTER", "FAILOVER", "TAKEOVER");
      await until(() => isPrimary(replica));
      await victim.start();
    },
  };
}

async function isPrimary(server: TestServer): Promise<boolean> {
  return String(await server.command("ROLE")).startsWith("master");
}

/** Resolves when the replicas have everything that was written so far. */
export async function untilReplicated({ primaries }: Deployment): Promise<void> {
  for (const primary of primaries) {
    const offsetOf = async (field: RegExp) =>
      Number(field.exec(String(await primary.command("INFO", "replication")))?.[1]);
    const written = await offsetOf(/master_repl_offset:(\d+)/);
    await until(async () => (await offsetOf(/slave0:.*state=online,offset=(\d+)/)) >= written);
  }
}

/** An event runs `meanwhile` once the trouble has begun. */
export type Event = (deployment: Deployment, meanwhile: () => Promise<void>) => Promise<void>;

/** Replies get lost, the servers pause, and then every open connection goes silent for good. */
export const outage: Event = async ({ proxies, primaries }, meanwhile) => {
  let calls = 0;
  const to = { name: "EVALSHA", when: () => ++calls % 10 === 1 };
  const losses = proxies.map((proxy) => proxy.inject({ does: "lose-reply", to, leaves: "cut" }));
  await Promise.all([meanwhile(), pause(LAG_MS)]);
  await until(() => losses.some(({ struck }) => struck > 0));
  for (const loss of losses) loss.lift();
  await Promise.all(primaries.map((primary) => primary.command("CLIENT", "PAUSE", String(PAUSE_MS), "WRITE")));
  await pause(PAUSE_MS + 1000);
  for (const proxy of proxies) proxy.inject({ does: "silence" }).lift();
};

/** The replica falls behind, and then the primary is killed. */
export const failover: Event = async (deployment, meanwhile) => {
  const { victim } = deployment;
  await victim.command("ACL", "SETUSER", "default", "-psync", "-sync");
  await victim.command("CLIENT", "KILL", "TYPE", "replica");
  await Promise.all([meanwhile(), pause(LAG_MS)]);
  await victim.kill();
  await deployment.failOver();
};
