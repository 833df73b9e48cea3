/**
 * Claims from one lane, within its concurrency and rate limits. Every lane claim goes through here.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { claimFrom } from "../claim/claim.ts";
import { type Claim, LANE_HELD, RUNNING } from "../claim/claim-state.ts";
import { spend } from "../rate-limit/claim-limits.ts";
import { readLaneRate } from "../rate-limit/limit.ts";
import { countOf } from "../row.ts";
import { laneKey } from "./lane.ts";
import { isLaneHeld } from "./lane-hold.ts";
import { hasLaneIndex, indexLane } from "./lane-index.ts";

/** Which lane settings a queue has, and the result of serving the last lane. */
export interface LaneService {
  readonly hasWeights: boolean;
  readonly hasLimits: boolean;
  readonly isIndexed: boolean;
  /** Whether the lane must leave the ring: it is empty, full or rate-limited. */
  isDone: boolean;
  /** Whether its next job moved to the schedule and blocks it. */
  isHeld: boolean;
}

/** Finds out once per call which lane settings exist. @cold */
export function startLaneService(s: Server, base: Bytes): LaneService {
  const limits = `${base}glimit`;
  const index = `${base}gindex:depths`;
  // `EXISTS` counts a repeated key each time, so the sum has one bit per key.
  const found = s.call("EXISTS", `${base}gweight`, limits, limits, index, index, index, index);
  const settings = found >= 4 ? found - 4 : found;
  return {
    hasWeights: settings === 1 || settings === 3,
    hasLimits: settings >= 2,
    isIndexed: found >= 4 && hasLaneIndex(s, base),
    isDone: false,
    isHeld: false,
  };
}

/** @cold */
export function laneWeight(s: Server, base: Bytes, lane: Bytes): number {
  return Math.max(1, countOf(s, s.call("HGET", `${base}gweight`, lane)));
}

/** Claims up to `want` jobs from a lane and returns how many. The caller moves the lane on the ring. @cold */
export function serveLane(s: Server, claim: Claim, service: LaneService, lane: Bytes, want: number): number {
  const base = claim.base;
  const key = laneKey(base, lane);
  const limit = service.hasLimits ? s.call("HGET", `${base}glimit`, lane) : false;
  const free = limit === false ? want : Math.max(0, s.num(limit) - countOf(s, s.call("HGET", `${base}gactive`, lane)));
  const headroom = limit === "1" && free === 1 && isLaneHeld(s, base, lane) ? 0 : free;
  const rate = claim.features.rates === false ? false : readLaneRate(s, base, lane);
  const looks = claim.looks;
  claim.laneRate = rate;
  const got = claimFrom(s, claim, key, lane, Math.min(want, headroom, rate === false ? want : rate.left));
  claim.laneRate = false;
  const hasChanged = claim.looks > looks;
  if (service.isIndexed && hasChanged) indexLane(s, base, lane);
  claim.looks += 1;
  // A job that blocks its lane counts as active.
  service.isHeld = claim.stop === LANE_HELD;
  const isFull = limit !== false && got + (service.isHeld ? 1 : 0) >= headroom;
  const isCooling = rate !== false && spend(s, claim, rate);
  // If only this lane is blocked, others can still be served.
  if (service.isHeld || (rate !== false && rate.lacks > 0)) claim.stop = RUNNING;
  service.isDone = isCooling || isFull || !claim.hasMore;
  return got;
}
