/**
 * Reads a lane's depth and the settings that apply to it, whether they are its own or defaults.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { activeCountsKey, laneKey, laneLimitsKey, laneWeightsKey, pausedLanesKey } from "../../store/keys.ts";
import { rateLimitedUntil } from "../rate-limit/limit.ts";
import { countOf } from "../row.ts";
import { hasOwnOrder } from "./lane.ts";
import { defaultLimit, exemptionsOf, inheritsOrder, type LaneDefaults } from "./lane-defaults.ts";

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
  const call = s.call;
  const weight = call("HGET", laneWeightsKey(base), lane);
  const stored = countOf(s, call("HGET", laneLimitsKey(base), lane));
  const isOrdered = hasOwnOrder(s, base, lane) || (defaults.isOrdered && inheritsOrder(s, base, lane));
  const until = rateLimitedUntil(s, base, lane);
  return {
    depth: call("ZCARD", laneKey(base, lane)),
    active: countOf(s, call("HGET", activeCountsKey(base), lane)),
    limit: stored !== 0 ? stored : defaultLimit(defaults, exemptionsOf(s, base, lane, defaults.hasExemptions)),
    weight: weight === false ? 1 : s.num(weight),
    paused: call("SISMEMBER", pausedLanesKey(base), lane),
    ordered: isOrdered ? 1 : 0,
    // A due lane stays off the ring until the next claim, so report 1.
    rateLimitedMs: until <= 0 ? 0 : Math.max(1, until - s.now()),
  };
}
