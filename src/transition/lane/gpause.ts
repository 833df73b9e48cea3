/**
 * `GPAUSE`: pauses a lane and removes it from the ring. Active jobs continue.
 *
 * Without the optional base key, an entry in the overflow stays until its turn, and the next claim refills the ring.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGpause } from "../check/lane/gpause.generated.ts";
import { GPAUSE_ARG, GPAUSE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  countPausedLanes,
  isLanePaused,
  LANE_SETTINGS_MAX,
  markLanePaused,
  SETTINGS_FULL,
} from "../store/lanes/lane-settings.ts";
import { eraseFromRing, leaveRing } from "../store/lanes/ring.ts";
import { demandLanePause } from "../store/permissions.ts";

/** Keys: paused, ring, optionally base. Arguments: group. Returns 1. */
export function gpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GPAUSE_KEY.paused].slice(0, -6);
  if (isLanePaused(s, base, args[GPAUSE_ARG.group])) return 1;
  if (countPausedLanes(s, base) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
  demandLanePause(s, base);
  // Both branches start with a deletion, so that the command works at `maxmemory`.
  if (keys.length === GPAUSE_KEY.base) eraseFromRing(s, base, args[GPAUSE_ARG.group]);
  else leaveRing(s, base, args[GPAUSE_ARG.group], 0);
  markLanePaused(s, base, args[GPAUSE_ARG.group]);
  return 1;
}
