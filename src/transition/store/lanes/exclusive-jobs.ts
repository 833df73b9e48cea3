/**
 * `g:<lane>:exclusive` lists a lane's exclusive jobs (score 0), until a check finds them finished.
 *
 * The lane has limit 1 while any is unfinished. A higher limit of its own is set aside meanwhile, as the member `limit`
 * with minus that limit as its score.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { removeMembers } from "../bulk.ts";
import { isUnfinished, readField } from "../jobs/job.ts";
import { jobKey, laneExclusiveKey } from "../keys.ts";

/** The most entries that one check examines, and the number of unfinished jobs at which it stops. */
const PRUNED_MAX = 500;
const UNFINISHED_MAX = 3;

/** What {@link pruneExclusiveJobs} finds. */
export const NONE_LEFT = 0;
export const UNFINISHED_LEFT = 1;
export const UNEXAMINED_LEFT = 2;

export function typeCheckExclusiveJobs(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZCARD", laneExclusiveKey(base, lane));
}

export function listExclusiveJob(s: Server, base: Bytes, lane: Bytes, id: Bytes): void {
  s.call("ZADD", laneExclusiveKey(base, lane), 0, id);
}

/** Forgets the oldest jobs that have finished or left the lane, and returns what is left. @cold */
export function pruneExclusiveJobs(s: Server, base: Bytes, lane: Bytes): number {
  const key = laneExclusiveKey(base, lane);
  const ids = s.call("ZRANGEBYSCORE", key, 0, 0, "LIMIT", 0, PRUNED_MAX);
  const finished: Bytes[] = [];
  let unfinished = 0;
  const stop = ids.length;
  for (let i = 0; i < stop && unfinished < UNFINISHED_MAX; i += 1) {
    if (isUnfinished(s, base, ids[i]) && readField(s, jobKey(base, ids[i]), "group") === lane) unfinished += 1;
    else finished.push(ids[i]);
  }
  removeMembers(s, key, finished);
  if (stop === PRUNED_MAX && unfinished < UNFINISHED_MAX) return UNEXAMINED_LEFT;
  return unfinished > 0 ? UNFINISHED_LEFT : NONE_LEFT;
}

export function setLimitAside(s: Server, base: Bytes, lane: Bytes, limit: Bytes): void {
  s.call("ZADD", laneExclusiveKey(base, lane), `-${limit}`, "limit");
}

/** Returns the limit that is set aside; 0 for none. */
export function limitSetAside(s: Server, base: Bytes, lane: Bytes): number {
  const score = s.call("ZSCORE", laneExclusiveKey(base, lane), "limit");
  return score === false ? 0 : s.num(score.slice(1));
}

export function forgetLimitSetAside(s: Server, base: Bytes, lane: Bytes): void {
  s.call("ZREM", laneExclusiveKey(base, lane), "limit");
}
