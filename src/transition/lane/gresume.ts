/** `GRESUME`: resumes a lane, which rejoins the ring if it has work and is under its limit. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGresume } from "../check/lane/gresume.generated.ts";
import { GRESUME_ARG, GRESUME_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isServable } from "../store/lanes/lane.ts";
import { laneDepth } from "../store/lanes/lane-jobs.ts";
import { typeCheckLaneLimit, unmarkLanePaused } from "../store/lanes/lane-settings.ts";
import { joinRing, typeCheckRing } from "../store/lanes/ring.ts";
import { typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import { beginChange, endChange, noteClaimable } from "../store/states/change.ts";

/** Keys: paused, ring, glimit, gactive, wake, base. Arguments: group. Returns 1. */
export function gresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GRESUME_KEY.base];
  const lane = args[GRESUME_ARG.group];
  const change = beginChange(s, base);
  const waits = laneDepth(s, base, lane) > 0;
  typeCheckRing(s, base);
  typeCheckLaneLimit(s, base, lane);
  typeCheckCooldowns(s, base);
  if (!unmarkLanePaused(s, base, lane)) return 1;
  if (waits && isServable(s, base, lane)) {
    joinRing(s, base, lane);
    noteClaimable(change);
    endChange(s, change);
  }
  return 1;
}
