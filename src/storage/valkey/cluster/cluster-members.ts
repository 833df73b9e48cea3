/**
 * Keeps a connection with its own cluster when another server takes the address of a node that has moved.
 *
 * A cluster has no name, so a server counts as a member if its slot map lists the ID of a known node. A cluster that
 * was rebuilt has only new IDs. It is accepted from an address in the URL, and only if no member answers.
 */

import type { Reply } from "../../../core/engine/engine.ts";
import type { RunCommand } from "../fence.ts";
import { type Address, parseAddress } from "./address.ts";
import { isFromStandalone } from "./query-slots.ts";
import { type ListedNode, listedNodes, type SlotRange, slotRanges } from "./slot-ranges.ts";

/** Where and how to ask for the slot map. */
export interface MapSearch {
  /** In the order to ask them. */
  readonly addresses: readonly string[];
  /** The addresses in the URL. */
  readonly seeds: readonly string[];
  /** Runs `CLUSTER SLOTS` on a node. */
  readonly query: (address: string) => Promise<Reply>;
  /** Whether it is useless to ask another node after this error. */
  readonly endsSearch: (error: unknown) => boolean;
}

/** The nodes that one engine knows. */
export class ClusterMembers {
  /** The primaries and replicas of the latest map. */
  addresses: readonly string[] = [];
  #ids = new Set<string>();

  /** Asks nodes in turn until a member replies. Rejects with the last failure. */
  async findMap({ addresses, seeds, query, endsSearch }: MapSearch): Promise<SlotRange[]> {
    let failure: unknown = new Error("no cluster nodes are known");
    let rebuilt: { readonly ranges: SlotRange[]; readonly nodes: readonly ListedNode[] } | undefined;
    for (const address of addresses) {
      try {
        const reply = await query(address);
        const map = { ranges: slotRanges(reply, placeOf(address)), nodes: listedNodes(reply, placeOf(address)) };
        if (this.#includesKnown(map.nodes)) return this.#adopt(map.nodes, map.ranges);
        if (seeds.includes(address)) rebuilt ??= map;
        failure = stranger(address);
      } catch (error) {
        if (endsSearch(error)) throw error;
        failure = error;
      }
    }
    if (rebuilt === undefined) throw failure;
    return this.#adopt(rebuilt.nodes, rebuilt.ranges);
  }

  /** Resolves if the server behind `runCommand` is a member. The rejection is temporary, like a lost connection. */
  async check(runCommand: RunCommand, address: string): Promise<void> {
    const reply = await runCommand(["CLUSTER", "SLOTS"]).catch((error: unknown) => {
      throw isFromStandalone(error) ? stranger(address) : error;
    });
    if (!this.#includesKnown(listedNodes(reply, placeOf(address)))) throw stranger(address);
  }

  #includesKnown(nodes: readonly ListedNode[]): boolean {
    return this.#ids.size === 0 || nodes.some(({ id }) => id !== undefined && this.#ids.has(id));
  }

  #adopt(nodes: readonly ListedNode[], ranges: SlotRange[]): SlotRange[] {
    this.#ids = new Set(nodes.flatMap(({ id }) => id ?? []));
    this.addresses = nodes.map(({ address }) => address);
    return ranges;
  }
}

function placeOf(address: string): Address {
  return parseAddress(address, "") ?? { host: "", port: 0 };
}

function stranger(address: string): Error {
  return new Error(`the server at ${address} is not a node of this cluster`);
}
