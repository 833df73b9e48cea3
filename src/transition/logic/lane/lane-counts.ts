/**
 * Reads a lane's depth and the settings that apply to it, whether they are its own or defaults.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { countOf } from "../../store/jobs/job.ts";
import { countActiveInLane } from "../../store/lanes/active-counts.ts";
import { defaultLimit, exemptionsOf, inheritsOrder, type LaneDefaults } from "../../store/lanes/lane-defaults.ts";
import { laneDepth } from "../../store/lanes/lane-jobs.ts";
import { hasOwnOrder, isLanePaused, storedLaneLimit, storedLaneWeight } from "../../store/lanes/lane-settings.ts";
import { rateLimitedUntil } from "../../store/limits/cooldowns.ts";

export interface LaneCounts {
  readonly depth: number;
  readonly active: number;
  /** 0 for none. */
  readonly limit: number;
  readonly weight: number;
  readonly paused: number;
  readonly ordered: number;
  /** The ms left of a cooldown; 0 for none. */
  readonly rateLimitedMs: number;
}

export function readLaneCounts(s: Server, base: Bytes, lane: Bytes, defaults: LaneDefaults): LaneCounts {
  const weight = storedLaneWeight(s, base, lane);
  const stored = countOf(s, storedLaneLimit(s, base, lane));
  const isOrdered = hasOwnOrder(s, base, lane) || (defaults.isOrdered && inheritsOrder(s, base, lane));
  const until = rateLimitedUntil(s, base, lane);
  return {
    depth: laneDepth(s, base, lane),
    active: countActiveInLane(s, base, lane),
    limit: stored !== 0 ? stored : defaultLimit(defaults, exemptionsOf(s, base, lane, defaults.hasExemptions)),
    weight: weight === false ? 1 : s.num(weight),
    paused: isLanePaused(s, base, lane) ? 1 : 0,
    ordered: isOrdered ? 1 : 0,
    // A due lane stays off the ring until the next claim, so report 1.
    rateLimitedMs: until <= 0 ? 0 : Math.max(1, until - s.now()),
  };
}
