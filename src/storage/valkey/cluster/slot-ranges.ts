/**
 * Parses the primaries' slot ranges from `CLUSTER SLOTS`, which works from Redis 7 to Valkey 9. Replicas are not used.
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

/**
 * @param asked the node that replied. Its host is the default for nodes that report none.
 * @throws EchoMQError `server_busy` when no slot has a primary yet.
 */
export function slotRanges(reply: Reply, queried: Address): SlotRange[] {
  const ranges = Array.isArray(reply) ? (reply as readonly Reply[]).flatMap((row) => rangeOf(row, queried)) : [];
  if (ranges.length > 0) return ranges;
  throw new EchoMQError("server_busy", "The cluster has no primary for any slot yet.");
}

function rangeOf(row: Reply, queried: Address): SlotRange[] {
  if (!Array.isArray(row)) return [];
  const [first, last, primary] = row as readonly Reply[];
  if (typeof first !== "number" || typeof last !== "number" || !Array.isArray(primary)) return [];
  const [host, port] = primary as readonly Reply[];
  if (typeof port !== "number") return [];
  // Null and "?" both mean that the node does not know its own host.
  const known = typeof host === "string" && host !== "" && host !== "?" ? host : queried.host;
  return [{ first, last, address: addressText({ host: known, port }) }];
}
