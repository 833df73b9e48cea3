/** Failovers that lose no write of the server's own, so that any lost or repeated job is a client's fault. */

import { until } from "../until.ts";
import type { TestCluster } from "./start-cluster.ts";
import type { SentinelSet } from "./start-sentinel.ts";
import type { TestServer } from "./start-server.ts";

/** `planned` leaves the old primary running, `killed` ends it with SIGKILL, and `frozen` silences it. */
export type Failover = "planned" | "killed" | "frozen";

export function sentinelUrl({ sentinels, name }: Pick<SentinelSet, "sentinels" | "name">): string {
  return `valkey-sentinel://${sentinels.map(({ port }) => `127.0.0.1:${port}`).join(",")}/${name}`;
}

/** Resolves once every sentinel names the replica. Start them with a long `downAfterMs`. */
export async function failOverSentinel(set: SentinelSet, how: Failover): Promise<void> {
  const { name, primary, sentinels } = set;
  if (how !== "planned") {
    await endOnceReplicated(primary, how);
    await lowerDownAfter(set);
  } else {
    // The last one leads, so that a client which listens only to the first is caught.
    await until(async () => (await sentinels.at(-1)?.command("SENTINEL", "FAILOVER", name).catch(String)) === "OK");
  }
  await untilSwitched(set);
}

/** Lets the sentinels notice a silent primary within seconds. */
export async function lowerDownAfter({ name, sentinels }: SentinelSet): Promise<void> {
  for (const each of sentinels) await each.command("SENTINEL", "SET", name, "down-after-milliseconds", "1500");
}

/** Resolves once every sentinel names the replica. */
export async function untilSwitched({ name, replica, sentinels }: SentinelSet): Promise<void> {
  for (const each of sentinels) {
    const named = async () => String(await each.command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", name));
    await until(async () => (await named()) === `127.0.0.1,${replica.port}`);
  }
}

/** Resolves once the slot's replica is its primary. */
export async function failOverCluster(cluster: TestCluster, slot: number, how: Failover): Promise<void> {
  const primary = await cluster.ownerOf(slot);
  const replica = cluster.replicas[cluster.primaries.indexOf(primary)] as TestServer;
  if (how !== "planned") await endOnceReplicated(primary, how);
  await replica.command("CLUSTER", "FAILOVER", ...(how === "planned" ? [] : ["TAKEOVER"]));
  await until(async () => (await cluster.ownerOf(slot, replica)) === replica);
}

/** The calls that are in flight get no reply. */
async function endOnceReplicated(primary: TestServer, how: Failover): Promise<void> {
  await primary.command("CLIENT", "PAUSE", "600000", "WRITE");
  await untilReplicated(primary);
  if (how === "frozen") primary.freeze();
  else await primary.kill();
}

/** Resolves once the replica has all the writes of this primary. */
export async function untilReplicated(primary: TestServer): Promise<void> {
  await until(async () => {
    const info = String(await primary.command("INFO", "replication"));
    return /master_repl_offset:(\d+)/.exec(info)?.[1] === /state=online,offset=(\d+)/.exec(info)?.[1];
  });
}
