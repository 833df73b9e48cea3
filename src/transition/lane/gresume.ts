/** `GRESUME`: resumes a lane, which rejoins the ring if it has work and is under its limit. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGresume } from "../check/lane/gresume.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { storedActiveCount } from "../store/lanes/active-counts.ts";
import { isServable } from "../store/lanes/lane.ts";
import { laneDepth } from "../store/lanes/lane-jobs.ts";
import { storedLaneLimit, unmarkLanePaused } from "../store/lanes/lane-settings.ts";
import { joinRing, typeCheckRing } from "../store/lanes/ring.ts";
import { typeCheckCooldowns } from "../store/limits/cooldowns.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable } from "../store/wake.ts";

/** Keys: paused, ring, glimit, gactive, wake, base. Arguments: group. Returns 1. */
export function gresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[5];
  const group = args[0];
  const open = isOpen(s, base);
  const waits = laneDepth(s, base, group) > 0;
  typeCheckRing(s, base);
  storedLaneLimit(s, base, group);
  storedActiveCount(s, base, group);
  typeCheckCooldowns(s, base);
  if (!unmarkLanePaused(s, base, group)) return 1;
  if (waits && isServable(s, base, group)) {
    joinRing(s, base, group);
    wakeIfClaimable(s, base, open);
  }
  return 1;
}
