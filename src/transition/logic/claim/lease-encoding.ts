/**
 * Chooses the faster encoding for a busy queue's leases. It lasts until `active` is empty, and changes no data.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Longer than the server's default `zset-max-listpack-value` of 64 bytes. */
const LONG_MEMBER = "a temporary member that makes the server store this set as a skiplist";

/**
 * Converts `active` to a skiplist. The server packs up to 128 members in a list that every new lease has to scan twice.
 *
 * @cold
 */
export function unpackLeases(s: Server, active: Bytes): void {
  s.call("ZADD", active, 0, LONG_MEMBER);
  s.call("ZREM", active, LONG_MEMBER);
}
