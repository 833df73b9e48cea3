/**
 * `gimplicit` lists the lanes whose settings may go away with their last job (logic/deduplication/exclusive-lane.ts).
 *
 * The score is when to check the lane next. It is odd if an add set the lane's limit, and even if a user did.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { implicitLanesKey, laneAwayKey } from "../keys.ts";
import { typeCheckAway } from "./away-jobs.ts";
import { typeCheckExclusiveJobs } from "./exclusive-jobs.ts";

/** The time until a lane is checked again. */
export const LANE_CHECK_MS = 2000;

function isOdd(s: Server, score: Bytes | false): boolean {
  return score !== false && s.int(score, 0, NUMBER_MAX) && Math.floor(s.num(score) / 2) * 2 !== s.num(score);
}

/** Sets when a lane is checked next. Deletes before writing, so that it works at `maxmemory`. */
export function checkLaneIn(s: Server, base: Bytes, lane: Bytes, ms: number, ownsLimit: boolean): void {
  s.call("ZREM", implicitLanesKey(base), lane);
  s.call("ZADD", implicitLanesKey(base), Math.floor((s.now() + ms) / 2) * 2 + (ownsLimit ? 1 : 0), lane);
}

/** Type-checks the keys that {@link indexExclusive} writes. @cold */
export function readExclusive(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZCARD", implicitLanesKey(base));
  typeCheckAway(s, base, lane);
  typeCheckExclusiveJobs(s, base, lane);
}

/** Lists a job's lane, and the job `away` unless that is empty. `isNewLimit`: this call has set the limit. @cold */
export function indexExclusive(s: Server, base: Bytes, lane: Bytes, away: Bytes, isNewLimit: boolean): void {
  const key = implicitLanesKey(base);
  if (isNewLimit || s.call("ZSCORE", key, lane) === false) {
    s.call("ZADD", key, Math.floor((s.now() + LANE_CHECK_MS) / 2) * 2 + (isNewLimit ? 1 : 0), lane);
  }
  if (away !== "") s.call("ZADD", laneAwayKey(base, lane), 0, away);
}

/** Whether a lane's limit would be dropped. Call before the first write. */
export function isLimitImplicit(s: Server, base: Bytes, lane: Bytes): boolean {
  return isOdd(s, s.call("ZSCORE", implicitLanesKey(base), lane));
}

/** Makes an implicit limit an explicit setting, which stays. */
export function keepLimit(s: Server, base: Bytes, lane: Bytes): void {
  checkLaneIn(s, base, lane, LANE_CHECK_MS, false);
}

export function countImplicitLanes(s: Server, base: Bytes): number {
  return s.call("ZCARD", implicitLanesKey(base));
}

/** Returns up to `most` lanes whose check is due. */
export function lanesToCheck(s: Server, base: Bytes, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", implicitLanesKey(base), "-inf", s.now(), "LIMIT", 0, most);
}

export function unindexImplicitLane(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZREM", implicitLanesKey(base), lane);
}
