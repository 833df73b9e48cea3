/** Migrates a hash slot between two primaries of a test cluster, a few keys at a time. */

import type { TestCluster } from "./start-cluster.ts";
import type { TestServer } from "./start-server.ts";

/** Keys that one MIGRATE takes. */
export const KEYS_PER_MOVE = 4;

export interface SlotMove {
  /** Moves these keys now. */
  keys(keys: readonly string[]): Promise<void>;
  /** Moves the remaining keys, including any created meanwhile, and then the slot. Returns the number of moves. */
  finish(): Promise<number>;
}

/** Starts the migration. From now on, keys may be on either node. */
export async function beginMove(cluster: TestCluster, slot: number, to: TestServer): Promise<SlotMove> {
  const from = await cluster.ownerOf(slot);
  const id = await cluster.idOf(to);
  await to.command("CLUSTER", "SETSLOT", String(slot), "IMPORTING", await cluster.idOf(from));
  await from.command("CLUSTER", "SETSLOT", String(slot), "MIGRATING", id);
  const keys = async (names: readonly string[]) =>
    void (await from.command("MIGRATE", "127.0.0.1", String(to.port), "", "0", "60000", "KEYS", ...names));
  const next = async () =>
    (await from.command("CLUSTER", "GETKEYSINSLOT", String(slot), String(KEYS_PER_MOVE))) as string[];
  return {
    keys,
    async finish() {
      let moves = 0;
      for (let names = await next(); names.length > 0; names = await next()) {
        await keys(names);
        moves += 1;
      }
      const others = cluster.primaries.filter((node) => node !== to);
      for (const node of [to, ...others]) await node.command("CLUSTER", "SETSLOT", String(slot), "NODE", id);
      await cluster.untilReceived();
      return moves;
    },
  };
}
