/** `GRESUME`: resumes a lane, which rejoins the ring if it has work and is under its limit. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGresume } from "../check/lane/gresume.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { isServable } from "../logic/lane/lane.ts";
import { joinRing } from "../logic/lane/ring.ts";
import type { Server, TransitionReply } from "../server.ts";
import { laneKey, restKey } from "../store/keys.ts";

/** Keys: paused, ring, glimit, gactive, wake, base. Arguments: group. Returns 1. */
export function gresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[5];
  const group = args[0];
  const open = isOpen(s, base);
  const waits = call("ZCARD", laneKey(base, group)) > 0;
  call("LLEN", keys[1]);
  call("HGET", keys[2], group);
  call("HGET", keys[3], group);
  call("ZCARD", restKey(base));
  if (call("SREM", keys[0], group) === 0) return 1;
  if (waits && isServable(s, base, group)) {
    joinRing(s, base, group);
    pushIfClaimable(s, base, open);
  }
  return 1;
}
