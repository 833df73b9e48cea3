/**
 * Parses `CLUSTER SLOTS`, which works from Redis 7 to Valkey 9.
 */

import type { Reply } from "../../../core/engine/engine.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { type Address, addressText } from "./address.ts";

/** Slots from `first` to `last`, both inclusive, and the address of their primary. */
export interface SlotRange {
  readonly first: number;
  readonly last: number;
  readonly address: string;
}

/** A primary or a replica. */
export interface ListedNode {
  readonly address: string;
  /** Some proxies that imitate a cluster give none. */
  readonly id: string | undefined;
}

/**
 * @param queried the node that replied. Its host is the default for nodes that report none.
 * @throws EchoMQError `server_busy` when no slot has a primary yet.
 */
export function slotRanges(reply: Reply, queried: Address): SlotRange[] {
  const ranges = Array.isArray(reply) ? (reply as readonly Reply[]).flatMap((row) => rangeOf(row, queried)) : [];
  if (ranges.length > 0) return ranges;
  throw new EchoMQError("server_busy", "The cluster has no primary for any slot yet.");
}

/** Every node in the reply, once for each of its ranges. */
export function listedNodes(reply: Reply, queried: Address): ListedNode[] {
  const rows = Array.isArray(reply) ? (reply as readonly Reply[]) : [];
  const nodes = rows.flatMap((row) => (Array.isArray(row) ? (row as readonly Reply[]).slice(2) : []));
  return nodes.flatMap((node) => nodeOf(node, queried) ?? []);
}

function rangeOf(row: Reply, queried: Address): SlotRange[] {
  if (!Array.isArray(row)) return [];
  const [first, last, primary = null] = row as readonly Reply[];
  const address = nodeOf(primary, queried)?.address;
  return typeof first === "number" && typeof last === "number" && address ? [{ first, last, address }] : [];
}

function nodeOf(node: Reply, queried: Address): ListedNode | undefined {
  if (!Array.isArray(node)) return undefined;
  const [host, port, id] = node as readonly Reply[];
  if (typeof port !== "number") return undefined;
  // Null and "?" both mean that the node does not know its own host.
  const known = typeof host === "string" && host !== "" && host !== "?" ? host : queried.host;
  return { address: addressText({ host: known, port }), id: typeof id === "string" ? id : undefined };
}
