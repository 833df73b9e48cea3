/**
 * A cluster without replicas in which one primary owns only the hash slot of the `{emq}` keys. Its loss is the hardest
 * for the other primaries' queues, which are nearly all queues.
 */

import { slot } from "../../../src/protocol/slot.ts";
import { startCluster, type TestCluster } from "./start-cluster.ts";
import type { TestServer } from "./start-server.ts";

const SHARED_SLOT = slot("{emq}:version");

export interface LopsidedCluster extends TestCluster {
  /** The primary with the one slot. It is among the seeds of `url`. */
  readonly victim: TestServer;
  /** A queue name in that slot. */
  readonly victimQueue: string;
}

export async function startLopsidedCluster(): Promise<LopsidedCluster> {
  const cluster = await startCluster({
    hasReplicas: false,
    firstSlots: [0, SHARED_SLOT, SHARED_SLOT + 1],
    server: { config: { "cluster-require-full-coverage": "no" } },
  });
  let number = 0;
  while (slot(`hit${number}`) !== SHARED_SLOT) number++;
  return { ...cluster, victim: cluster.primaries[1] as TestServer, victimQueue: `hit${number}` };
}
