/**
 * `GRATE`: sets a lane's rate limit.
 *
 * A lane starting with `@` limits a job name: claims move matching jobs without a lane into it, and charge
 * those in other lanes to its rate. A change or removal
 * ends the lane's cooldown or back-off, and the next claim re-evaluates it. Writing the same rate again ends neither.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EXEMPT_RATE, NAME_LANE_PREFIX } from "../../protocol/shared-values.ts";
import { checkGrate } from "../check/lane/grate.generated.ts";
import { endLaneCooldown } from "../logic/lane/lane-review.ts";
import { GRATE_ARG, GRATE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { readLanes } from "../store/lanes/lane.ts";
import { isExemptionFull, setFlag } from "../store/lanes/lane-defaults.ts";
import { LANE_SETTINGS_MAX, SETTINGS_FULL } from "../store/lanes/lane-settings.ts";
import { typeCheckBackoffs } from "../store/limits/cooldowns.ts";
import { hasRecordChanged, RECORD_CHANGED, replaceDeclared } from "../store/limits/declared.ts";
import { burstOf, changesCounting, RULE } from "../store/limits/rate-arithmetic.ts";
import {
  convertUsage,
  countRateFields,
  countRoutedName,
  readLaneRateRule,
  setLaneRate,
} from "../store/limits/rates.ts";
import { releaseNameRatedLanes } from "../store/limits/stopped-lanes.ts";
import { beginChange, endChange, noteClaimable, noteWorkerNeeded } from "../store/states/change.ts";

/** Maximum fields in `rate`. A lane needs three before any usage, and up to six with it. */
const FIELDS_MAX = 3 * LANE_SETTINGS_MAX;

/**
 * Keys: rate, rest, ring, wake, base. Arguments: group, max or 0, duration, way, burst, optionally `exempt`. Returns 1.
 */
export function grate(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGrate(s, keys, args);
  if (rejection !== "") return s.error(rejection);

  const base = keys[GRATE_KEY.base];
  if (hasRecordChanged(s, base, args, GRATE_ARG.recordWas)) return s.error(RECORD_CHANGED);
  const lane = args[GRATE_ARG.group];
  const before = readLaneRateRule(s, base, lane);
  const burst = burstOf(args, GRATE_ARG.max);
  const isWanted = args[GRATE_ARG.max] !== "0";
  if (isWanted && before[RULE.duration] === false && countRateFields(s, base) >= FIELDS_MAX)
    return s.error(SETTINGS_FULL);
  const isExempt = args.length > GRATE_ARG.exempt && args[GRATE_ARG.exempt] === "exempt" && !isWanted;
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  typeCheckBackoffs(s, base);
  const change = beginChange(s, base);
  readLanes(s, base, [lane], 1);
  const isAnew = !isWanted || changesCounting(before, args[GRATE_ARG.duration], burst);
  const isOfName = s.char(lane, 0) === NAME_LANE_PREFIX;
  if (isAnew || before[RULE.max] !== args[GRATE_ARG.max]) {
    endLaneCooldown(s, base, lane);
    if (isOfName && releaseNameRatedLanes(s, base)) noteWorkerNeeded(change);
  }
  if (isAnew) convertUsage(s, base, lane, before, args[GRATE_ARG.max], args[GRATE_ARG.duration], burst);
  setLaneRate(s, base, lane, args[GRATE_ARG.max], args[GRATE_ARG.duration], burst);
  if (isOfName && isWanted !== (before[RULE.duration] !== false)) {
    countRoutedName(s, base, isWanted ? 1 : -1);
  }
  setFlag(s, base, lane, EXEMPT_RATE, isExempt);
  replaceDeclared(s, base, args, GRATE_ARG.recordWas);
  noteClaimable(change);
  endChange(s, change);
  return 1;
}
