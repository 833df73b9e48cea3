/**
 * `GWEIGHT`: sets or removes a lane's weight.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGweight } from "../check/lane/gweight.generated.ts";
import { GWEIGHT_ARG, GWEIGHT_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  countLaneWeights,
  hasLaneWeight,
  LANE_SETTINGS_MAX,
  SETTINGS_FULL,
  setLaneWeight,
} from "../store/lanes/lane-settings.ts";

/** Keys: gweight. Arguments: group, weight or 0. Returns 1. */
export function gweight(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGweight(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GWEIGHT_KEY.gweight].slice(0, -7);
  const known = hasLaneWeight(s, base, args[GWEIGHT_ARG.group]);
  if (args[GWEIGHT_ARG.weight] !== "0" && !known && countLaneWeights(s, base) >= LANE_SETTINGS_MAX)
    return s.error(SETTINGS_FULL);
  setLaneWeight(s, base, args[GWEIGHT_ARG.group], args[GWEIGHT_ARG.weight]);
  return 1;
}
