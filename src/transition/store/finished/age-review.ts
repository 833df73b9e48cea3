/**
 * How far sweeps have applied the queue's stored age to the jobs in `completed`.
 *
 * It is the field `aged` of `metrics:completed`, which workers may write: a letter for the jobs that it covers, the
 * age, a colon, and how many of the oldest jobs are left. A review goes from the newest job to the oldest, so a
 * deletion can make it read a job twice, but not skip one.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { wholeOr } from "../jobs/job.ts";
import { metricsKey } from "../keys.ts";

/** The state of the review for one age. */
export interface AgeReview {
  /** Whether it covers the jobs without a mark. */
  readonly hasUnmarked: boolean;
  readonly left: number;
}

/** Returns `false` if no review has started for this age. */
export function readAgeReview(s: Server, base: Bytes, ms: number): AgeReview | false {
  const value = s.peek(metricsKey(base, "completed"), "aged");
  const colon = value.indexOf(":");
  if (colon < 1 || s.between(value, 1, colon) !== s.text(ms)) return false;
  const left = wholeOr(s, s.between(value, colon + 1, value.length), -1);
  if (left < 0) return false;
  return { hasUnmarked: s.char(value, 0) === "u", left };
}

/** Whether a review can be recorded. A damaged counter must stop no sweep. */
export function canNoteAgeReview(s: Server, base: Bytes): boolean {
  const type = s.holds(metricsKey(base, "completed"));
  return type === "hash" || type === "none";
}

/** It starts with a deletion, which allows the writes that follow on a full server. */
export function noteAgeReview(s: Server, base: Bytes, ms: number, review: AgeReview): void {
  const key = metricsKey(base, "completed");
  s.call("HDEL", key, "aged");
  s.call("HSET", key, "aged", `${review.hasUnmarked ? "u" : "m"}${s.text(ms)}:${s.text(review.left)}`);
}
