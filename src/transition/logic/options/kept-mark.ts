/**
 * The field `kept` of a finished job, which records the retention under which it ended. The job's options would not
 * show that of its worker or its queue, and parsing them would cost every trim more.
 *
 * Earlier releases and the BullMQ backend leave most jobs without a mark. Their options then decide.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { DEAD_KEPT_DEFAULT, KEEP_ALL } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { wholeOr } from "../../store/jobs/job.ts";
import { deadLimit, FROM_QUEUE, type RetentionPolicy } from "./retention.ts";

/** Kept by `false`, or by an age without a count. */
export const KEPT_FROM_COUNTS = "k";
/** Followed by the count that came with an age. */
const KEPT_BY_AGE = "a";
/** Kept by a count alone. */
export const KEPT_BY_COUNT = "c";
/** Kept by the queue's stored retention, whatever that is by now. */
export const KEPT_BY_QUEUE = "q";
/** Earlier releases: died under `false`, an age or a count above the default. */
export const KEPT_BEYOND_DEFAULT = "1";

/** Returns the size below which no count deletes a job that is kept by `count` and `ms`. */
export function askedCount(count: number, ms: number): number {
  return ms > 0 || count === KEEP_ALL ? count : 0;
}

function markOf(s: Server, count: number, ms: number): Bytes {
  if (count === KEEP_ALL) return KEPT_FROM_COUNTS;
  return ms > 0 ? `${KEPT_BY_AGE}${s.text(count)}` : KEPT_BY_COUNT;
}

/** Returns the mark of a job that a policy retains when it completes. @cold */
export function completedMark(s: Server, policy: RetentionPolicy): Bytes {
  return policy.doneFrom === FROM_QUEUE ? KEPT_BY_QUEUE : markOf(s, policy.doneCount, policy.doneMs);
}

/** Returns the mark of a job that dies under a policy. It is empty if the job asks for no more than the default. */
export function deadMark(s: Server, policy: RetentionPolicy): Bytes {
  if (policy.deadCount <= 0) return "";
  const count = deadLimit(policy);
  return policy.deadMs > 0 || count > DEAD_KEPT_DEFAULT ? markOf(s, count, policy.deadMs) : "";
}

/** Like {@link askedCount}, from a mark. Returns -1 if the mark does not say. */
export function markedCount(s: Server, mark: Bytes): number {
  if (mark === KEPT_BY_COUNT) return 0;
  if (mark === KEPT_FROM_COUNTS) return KEEP_ALL;
  return s.char(mark, 0) === KEPT_BY_AGE ? wholeOr(s, s.between(mark, 1, mark.length), KEEP_ALL) : -1;
}
