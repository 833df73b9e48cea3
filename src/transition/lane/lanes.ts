/**
 * `LANES`: lists the ring in round-robin order.
 *
 * Served lanes rotate to the tail, so reading circularly keeps a cursor stable across claims.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLanes } from "../check/lane/lanes.generated.ts";
import { findOnRing } from "../logic/lane/ring.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: ring, base. Arguments: cursor or empty, n. Returns the lane count and names, or nothing for a lost cursor. */
export function lanes(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLanes(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const ring = keys[0];
  const most = s.num(args[1]);
  const lanes = call("LLEN", ring);
  let at = -1;
  if (args[0] !== "") {
    const found = findOnRing(s, keys[1], args[0], 1);
    if (found.length === 0) return [];
    at = found[0];
  }
  const count = Math.min(most, lanes);
  const out: TransitionReply[] = [lanes];
  if (count === 0) return out;
  for (const lane of call("LRANGE", ring, at + 1, Math.min(at + count, lanes - 1))) out[out.length] = lane;
  const rest = count + 1 - out.length;
  if (rest > 0) {
    for (const lane of call("LRANGE", ring, 0, rest - 1)) out[out.length] = lane;
  }
  return out;
}
