/**
 * The rate limit that applies to a lane, and the back-off that a handler requests for it.
 *
 * Usage of the default rate is in `g:<lane>:usage`, which expires when it no longer matters, so idle lanes store
 * nothing. A back-off is an ordinary cooldown in `rest`; `gbackoff` only records its cause.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { EXEMPT_RATE } from "../../../protocol/shared-values.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { isServable } from "../../store/lanes/lane.ts";
import { exemptionsOf, hasFlag, type LaneDefaults } from "../../store/lanes/lane-defaults.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { leaveRing } from "../../store/lanes/ring.ts";
import { startBackoff, typeCheckBackoffs } from "../../store/limits/cooldowns.ts";
import { RATE_MS_MAX, type Rate, rateOf, successorOf } from "../../store/limits/rate-arithmetic.ts";
import { readDefaultRateUsage, readLaneRate } from "../../store/limits/rates.ts";
import { USAGE } from "../../store/limits/start-log.ts";

/** A lane's usage of the default limit. `counting` names the duration and algorithm by which it was counted. */
const DEFAULT_USAGE = layout([...USAGE.all, "counting", "log"]);

/** Returns the default rate with a usage that was counted under an earlier one. @cold */
function convertDefaultRate(
  s: Server,
  lane: Bytes,
  defaults: LaneDefaults,
  counted: Bytes,
  stored: (Bytes | false)[],
): Rate | false {
  const slash = counted.indexOf("/");
  const duration = slash < 0 ? counted : s.between(counted, 0, slash);
  const burst = slash < 0 ? false : s.between(counted, slash + 1, counted.length);
  // A damaged duration must not lift the limit.
  const valid = s.int(duration, 1, RATE_MS_MAX) ? duration : "1";
  const previous = rateOf(s, lane, defaults.rateMax, valid, burst, stored, stored[DEFAULT_USAGE.log]);
  if (previous === false) return false;
  return successorOf(s, previous, defaults.rateMax, defaults.rateDuration, defaults.rateBurst);
}

/** Returns the default rate limit with a lane's usage, or `false`. @cold */
export function readDefaultRate(
  s: Server,
  base: Bytes,
  lane: Bytes,
  defaults: LaneDefaults,
  exemptions: number,
): Rate | false {
  const duration = defaults.rateDuration;
  if (duration === false || hasFlag(exemptions, EXEMPT_RATE)) return false;
  const burst = defaults.rateBurst;
  const counting = burst === false ? duration : `${duration}/${burst}`;
  const stored = readDefaultRateUsage(s, base, lane);
  const counted = stored[DEFAULT_USAGE.counting];
  const rate =
    counted === false || counted === counting
      ? rateOf(s, lane, defaults.rateMax, duration, burst, stored, stored[DEFAULT_USAGE.log])
      : convertDefaultRate(s, lane, defaults, counted, stored);
  if (rate !== false) rate.counting = counting;
  return rate;
}

/** Returns a lane's own rate limit or else the default, or `false`. @cold */
export function readEffectiveRate(s: Server, base: Bytes, lane: Bytes, defaults: LaneDefaults | false): Rate | false {
  const own = readLaneRate(s, base, lane);
  if (own !== false || defaults === false || defaults.rateMax === false) return own;
  return readDefaultRate(s, base, lane, defaults, exemptionsOf(s, base, lane, defaults.hasExemptions));
}

/** Keeps a lane off the ring until a time. A longer cooldown stays. The lane's keys must be type-checked. @cold */
export function backOffLane(s: Server, base: Bytes, lane: Bytes, until: number): void {
  typeCheckBackoffs(s, base);
  if (laneDepth(s, base, lane) > 0 && isServable(s, base, lane)) leaveRing(s, base, lane, 0);
  startBackoff(s, base, lane, until);
}
