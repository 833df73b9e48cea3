/**
 * `GROUTE`: routes jobs to the lane of their name while that lane has a limit, a weight or a pause.
 *
 * This is a separate command because `GPAUSE` and `GWEIGHT` do not declare the keys that it needs. It reads the current
 * settings, so concurrent and repeated calls agree.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { checkGroute } from "../check/lane/groute.generated.ts";
import { GROUTE_ARG, GROUTE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { hasLaneLimit, hasLaneWeight, isLanePaused } from "../store/lanes/lane-settings.ts";
import { setNameRoute } from "../store/limits/rates.ts";

/** Keys: rate, glimit, gweight, paused. Arguments: group. Returns 1 if a setting routes the name, otherwise 0. */
export function groute(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGroute(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[GROUTE_KEY.rate].slice(0, -4);
  const lane = args[GROUTE_ARG.group];
  if (s.char(lane, 0) !== NAME_LANE_PREFIX) return 0;
  const hasLimit = hasLaneLimit(s, base, lane);
  const hasWeight = hasLaneWeight(s, base, lane);
  const isRouted = isLanePaused(s, base, lane) || hasLimit || hasWeight;
  setNameRoute(s, base, lane, isRouted);
  return isRouted ? 1 : 0;
}
