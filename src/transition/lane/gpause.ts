/**
 * `GPAUSE`: pauses a lane and removes it from the ring. Active jobs continue.
 *
 * Without the optional base key, an entry in the overflow stays until its turn, and the next claim refills the ring.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGpause } from "../check/lane/gpause.generated.ts";
import { LANE_SETTINGS_MAX, SETTINGS_FULL } from "../logic/lane/lane.ts";
import { leaveRing } from "../logic/lane/ring.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: paused, ring, optionally base. Arguments: group. Returns 1. */
export function gpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  if (call("SISMEMBER", keys[0], args[0]) === 1) return 1;
  if (call("SCARD", keys[0]) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
  // Both branches send `LREM`, after which a full server accepts the next write.
  if (keys.length === 2) call("LREM", keys[1], 0, args[0]);
  else leaveRing(s, keys[2], args[0], 0);
  call("SADD", keys[0], args[0]);
  return 1;
}
