/**
 * `GWEIGHT`: sets or removes a lane's weight.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGweight } from "../check/lane/gweight.generated.ts";
import { LANE_SETTINGS_MAX, SETTINGS_FULL } from "../logic/lane/lane.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: gweight. Arguments: group, weight or 0. Returns 1. */
export function gweight(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGweight(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const known = call("HEXISTS", keys[0], args[0]) === 1;
  if (args[1] !== "0" && !known && call("HLEN", keys[0]) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
  call("HDEL", keys[0], args[0]);
  if (args[1] !== "0") call("HSET", keys[0], args[0], args[1]);
  return 1;
}
