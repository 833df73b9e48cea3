/**
 * Applies a queue's stored age to the completed jobs that its stored retention already keeps.
 *
 * After a change, each sweep gives some of those jobs their new time in `expiry`. A job whose old time comes first is
 * checked then, so a raised age loses nothing meanwhile. If the setting is cleared, or keeps no job, the times stay.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { type AgeReview, canNoteAgeReview, noteAgeReview, readAgeReview } from "../../store/finished/age-review.ts";
import {
  cancelExpiry,
  countFinished,
  type Expired,
  expireAt,
  listOldest,
  typeCheckExpiry,
} from "../../store/finished/finished.ts";
import { forgetSpared } from "../../store/finished/spared.ts";
import { allowAtMaxmemory, orEmpty, readFields, wholeOr } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { ownRetention } from "../options/job-policy.ts";
import { KEPT_BY_QUEUE } from "../options/kept-mark.ts";
import { defaultPolicy, readQueueRetention } from "../options/retention.ts";

/** In place of a time: the stored age does not apply to the job, or it is 0 and so never ends. */
const NOT_STORED = -1;
const NEVER = 0;

/** What a sweep has found, before its first write. */
export interface StoredAges {
  /** As {@link readStoredAge} returns it. */
  readonly ms: number;
  /** The due entries of `expiry` that stand. */
  readonly expired: Expired[];
  /** The jobs that get a new time, and those times. */
  readonly ids: Bytes[];
  readonly dueAts: number[];
  /** The review after this sweep, if it advances. */
  review: AgeReview | false;
  /** How many jobs it has read, apart from `expired`. */
  checked: number;
}

/** Returns the stored age, which is 0 for no limit, or -1 if the queue's setting keeps no job. */
function readStoredAge(s: Server, base: Bytes): number {
  const stored = defaultPolicy();
  readQueueRetention(s, base, stored);
  return stored.doneCount > 0 ? stored.doneMs : -1;
}

/** Returns when the stored age ends for a job. */
function storedDueAt(s: Server, base: Bytes, id: Bytes, ms: number, hasUnmarked: boolean): number {
  const [state, mark, opts, finishedAt] = readFields(s, jobKey(base, id), ["state", "kept", "opts", "finished_at"]);
  if (state !== "completed") return NOT_STORED;
  const isStored =
    mark === false ? hasUnmarked && ownRetention(s, orEmpty(opts), "completed").count < 0 : mark === KEPT_BY_QUEUE;
  if (!isStored) return NOT_STORED;
  return ms === 0 ? NEVER : Math.min(wholeOr(s, finishedAt, s.now()) + ms, NUMBER_MAX);
}

/** Returns the review that has jobs left. One that left out the unmarked jobs starts again to include them. */
function openReview(s: Server, base: Bytes, ms: number, hasUnmarked: boolean): AgeReview | false {
  const review = readAgeReview(s, base, ms);
  if (review !== false && (review.hasUnmarked || !hasUnmarked)) return review.left > 0 ? review : false;
  if (!canNoteAgeReview(s, base)) return false;
  return { hasUnmarked, left: NUMBER_MAX };
}

/** Whether an idle queue needs a full sweep for its stored age. @cold */
export function needsAgeReview(s: Server, base: Bytes, hasUnmarked: boolean): boolean {
  const ms = readStoredAge(s, base);
  return ms >= 0 && openReview(s, base, ms, hasUnmarked) !== false;
}

function planTime(ages: StoredAges, id: Bytes, dueAt: number): void {
  const ids = ages.ids;
  const dueAts = ages.dueAts;
  ids.push(id);
  dueAts.push(dueAt);
}

/** @cold */
function planAges(s: Server, base: Bytes, ages: StoredAges, due: Expired[], most: number, hasUnmarked: boolean): void {
  const expired = ages.expired;
  for (const job of due) {
    const dueAt = storedDueAt(s, base, job.id, ages.ms, hasUnmarked);
    if (dueAt === NEVER || dueAt > s.now()) planTime(ages, job.id, dueAt);
    else expired.push(job);
  }
  ages.checked = ages.ids.length;
  const review = most > 0 ? openReview(s, base, ages.ms, hasUnmarked) : false;
  if (review === false) return;
  typeCheckExpiry(s, base);
  const past = Math.min(review.left, countFinished(s, base, "completed"));
  const left = Math.max(0, past - most);
  ages.review = { hasUnmarked: review.hasUnmarked, left };
  ages.checked += past - left;
  if (past === 0) return;
  for (const id of listOldest(s, base, "completed", left, past - 1)) {
    const dueAt = storedDueAt(s, base, id, ages.ms, review.hasUnmarked);
    if (dueAt !== NOT_STORED) planTime(ages, id, dueAt);
  }
}

/**
 * Checks the `due` entries against the stored age, and reviews up to `most` further jobs. `hasUnmarked` says that the
 * queue's setting has also kept the jobs without a mark or an option of their own.
 */
export function findStoredAges(s: Server, base: Bytes, due: Expired[], most: number, hasUnmarked: boolean): StoredAges {
  const ms = due.length + most > 0 ? readStoredAge(s, base) : -1;
  const none: Expired[] = [];
  const ages: StoredAges = { ms, expired: ms < 0 ? due : none, ids: [], dueAts: [], review: false, checked: 0 };
  if (ms >= 0) planAges(s, base, ages, due, most, hasUnmarked);
  return ages;
}

/** Writes the new times. Call it before the expired jobs are deleted. */
export function applyStoredAges(s: Server, base: Bytes, ages: StoredAges): void {
  const review = ages.review;
  if (review !== false) noteAgeReview(s, base, ages.ms, review);
  // Counts have spared the unmarked jobs whose times it has dropped.
  if (review !== false && review.left === 0 && ages.ms === 0) forgetSpared(s, base, "completed");
  const stop = ages.ids.length;
  if (stop > 0) allowAtMaxmemory(s, jobKey(base, ages.ids[0]));
  for (let i = 0; i < stop; i += 1) {
    if (ages.dueAts[i] === NEVER) cancelExpiry(s, base, ages.ids[i]);
    else expireAt(s, base, ages.ids[i], ages.dueAts[i]);
  }
}
