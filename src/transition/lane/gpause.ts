/**
 * `GPAUSE`: pauses a lane and removes it from the ring. Active jobs continue.
 *
 * Without a base key the lane cannot be read, so the ring is searched, unless the lane was already paused.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGpause } from "../check/lane/gpause.generated.ts";
import { LANE_SETTINGS_MAX, SETTINGS_FULL } from "../logic/lane/lane.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: paused, ring. Arguments: group. Returns 1. */
export function gpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkGpause(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  if (call("SISMEMBER", keys[0], args[0]) === 1) return 1;
  if (call("SCARD", keys[0]) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
  call("LREM", keys[1], 0, args[0]);
  call("SADD", keys[0], args[0]);
  return 1;
}
