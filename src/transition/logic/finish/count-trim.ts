/**
 * Chooses the finished jobs that a count deletes: those beyond the newest ones that it keeps, oldest first.
 *
 * No count deletes a job that asked to be kept by `false` or an age. If the age came with a count, only a count that is
 * at least as large deletes the job. Nor does a count delete a dead job whose clean-up has failed, that holds a lane,
 * or whose death a sweep has yet to report.
 *
 * A trim passes only a few spared jobs, so they can arrive faster than trims pass them. While a count is behind, the
 * jobs that end under it go into an index, from which it deletes them too. At most about twice the count then stay.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { KEEP_ALL } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../../bound.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { isFailedCleanUp } from "../../store/facts.ts";
import {
  canIndexCounted,
  finishTimeOf,
  idOfEntry,
  indexCounted,
  listCounted,
  unindexCounted,
} from "../../store/finished/counted-index.ts";
import {
  countFinished,
  dropOldest,
  expireAt,
  type Leavers,
  listOldest,
  readExpiry,
  startOfNewest,
  typeCheckExpiry,
} from "../../store/finished/finished.ts";
import { countSpared, noteSpared } from "../../store/finished/spared.ts";
import { allowAtMaxmemory, orEmpty, readFields, wholeOr } from "../../store/jobs/job.ts";
import { aliasesOf } from "../../store/jobs/name-release.ts";
import { isTtlDue } from "../../store/jobs/ttl.ts";
import { jobKey } from "../../store/keys.ts";
import { ownRetention } from "../options/job-policy.ts";
import { askedCount, KEPT_BEYOND_DEFAULT, KEPT_BY_COUNT, KEPT_BY_QUEUE, markedCount } from "../options/kept-mark.ts";
import { defaultPolicy, readQueueRetention } from "../options/retention.ts";

/** How many more of the oldest jobs a trim reads than it may delete. */
const SPARED_MAX = 25;

/** A count that a job brings along when it ends. */
export const AT_AN_ENDING = "e";
/** A worker's count for the failures that are already there. It spares a job with a larger count of its own. */
export const IN_UPKEEP = "u";
/** Default retention, which also spares a job whose worker had a larger count. */
export const BY_DEFAULT = "d";

/** One use of a count, and what it has found before the first write. */
export interface CountTrim {
  readonly state: Bytes;
  readonly count: number;
  /** One of the three above. */
  readonly occasion: Bytes;
  /** The size below which the queue's stored retention spares its jobs; -1 if it keeps none. */
  readonly queueCount: number;
  leavers: Leavers;
  /** The last job that later trims can skip, if that has changed. */
  lastSpared: Bytes;
  /** The number of jobs up to it, and how many of them are newly spared. */
  sparedCount: number;
  newlySpared: number;
  /** How many indexed jobs it may read and delete. It is 0 unless spared jobs have kept it from part of the excess. */
  indexedMost: number;
  /** Jobs that are spared for an age which nothing would enforce, and when it ends. */
  readonly undated: Bytes[];
  readonly dueAts: number[];
}

/** `queueCount` is -1 for dead jobs. */
export function startTrim(state: Bytes, count: number, occasion: Bytes, queueCount: number): CountTrim {
  const leavers: Leavers = { ids: [], aliases: [] };
  return {
    state,
    count,
    occasion,
    queueCount,
    leavers,
    lastSpared: "",
    sparedCount: 0,
    newlySpared: 0,
    indexedMost: 0,
    undated: [],
    dueAts: [],
  };
}

const FINISHED = layout(["kept", "opts", "finished_at", "clean_up", "holds_lane"]);

/** Whether a job's own age still runs. The BullMQ backend and earlier releases may have left it out of `expiry`. */
function isWithinAge(s: Server, base: Bytes, trim: CountTrim, id: Bytes, dueAt: number): boolean {
  if (readExpiry(s, base, id) !== false) return true;
  if (dueAt <= s.now()) return false;
  const undated = trim.undated;
  const dueAts = trim.dueAts;
  undated.push(id);
  dueAts.push(Math.min(dueAt, NUMBER_MAX));
  return true;
}

/** Whether a count spares a job. @cold */
export function mustStay(s: Server, base: Bytes, trim: CountTrim, id: Bytes): boolean {
  const job = readFields(s, jobKey(base, id), FINISHED.all);
  const isOwed = isFailedCleanUp(job[FINISHED.clean_up]) || job[FINISHED.holds_lane] !== false;
  if (isOwed && trim.state === "dead") return true;
  const mark = orEmpty(job[FINISHED.kept]);
  if (mark === KEPT_BY_COUNT && trim.occasion === BY_DEFAULT) return true;
  const marked = mark === KEPT_BY_COUNT && trim.occasion === IN_UPKEEP ? -1 : markedCount(s, mark);
  if (marked >= 0) return marked > trim.count;
  const own = ownRetention(s, orEmpty(job[FINISHED.opts]), trim.state);
  if (own.count >= 0) {
    if (own.count <= trim.count) return false;
    if (own.ms > 0) return isWithinAge(s, base, trim, id, wholeOr(s, job[FINISHED.finished_at], 0) + own.ms);
    return own.count === KEEP_ALL || trim.occasion !== AT_AN_ENDING;
  }
  if (mark === KEPT_BEYOND_DEFAULT || trim.queueCount > trim.count) return true;
  // Only its entry shows that a worker of an earlier release, or a setting that is gone, has given it an age.
  return (mark !== KEPT_BY_QUEUE || trim.queueCount < 0) && readExpiry(s, base, id) !== false;
}

/** Whether a sweep has yet to report a death. `reported` are those that the running one reports. */
export function isUnreported(s: Server, base: Bytes, id: Bytes, reported: Bytes[]): boolean {
  if (!isTtlDue(s, base, id)) return false;
  for (const other of reported) if (other === id) return false;
  return true;
}

/** Trims that spare different jobs have different bookmarks. */
function bookmarkOf(s: Server, trim: CountTrim): Bytes {
  return `${s.text(trim.count)}${trim.queueCount > trim.count ? KEPT_BY_QUEUE : trim.occasion}`;
}

/** Chooses up to `most` of the `excess` oldest jobs. Call it before the first write. @cold */
export function chooseLeavers(
  s: Server,
  base: Bytes,
  trim: CountTrim,
  excess: number,
  most: number,
  reported: Bytes[],
): void {
  const ids: Bytes[] = [];
  let oldest = listOldest(s, base, trim.state, 0, Math.min(excess, most + SPARED_MAX) - 1);
  let isSettled = true;
  let skipped = 0;
  let at = 0;
  while (at < oldest.length && ids.length < most) {
    const id = oldest[at];
    at += 1;
    if (trim.state === "dead" && isUnreported(s, base, id, reported)) isSettled = false;
    else if (!mustStay(s, base, trim, id)) ids.push(id);
    else if (isSettled) {
      // Most queues spare nothing, and never read the bookmark.
      const known = at === 1 && trim.sparedCount === 0 ? countSpared(s, base, trim.state, bookmarkOf(s, trim)) : 0;
      if (known > 0) {
        skipped = known;
        oldest = listOldest(s, base, trim.state, skipped, Math.min(excess, skipped + most + SPARED_MAX) - 1);
        trim.sparedCount = skipped;
        at = 0;
      } else {
        trim.lastSpared = id;
        trim.sparedCount += 1;
        trim.newlySpared += 1;
      }
    }
  }
  if (skipped + at > ids.length && skipped + at < excess) trim.indexedMost = most;
  trim.leavers = { ids, aliases: aliasesOf(s, base, ids) };
}

/** Finds up to `most` completed jobs that exceed `count` once `added` more have joined them. @cold */
export function findExcessCompleted(
  s: Server,
  base: Bytes,
  count: number,
  added: number,
  most: number,
): CountTrim | false {
  const size = countFinished(s, base, "completed");
  typeCheckExpiry(s, base);
  const excess = Math.min(size + added - count, size);
  if (excess <= 0) return false;
  const stored = defaultPolicy();
  readQueueRetention(s, base, stored);
  const queueCount = stored.doneCount > 0 ? askedCount(stored.doneCount, stored.doneMs) : -1;
  const trim = startTrim("completed", count, AT_AN_ENDING, queueCount);
  chooseLeavers(s, base, trim, excess, most, []);
  return trim;
}

/** Deletes the chosen jobs, and records what was spared. It runs on a full server too. @cold */
export function applyTrim(s: Server, base: Bytes, trim: CountTrim): void {
  dropOldest(s, base, trim.state, trim.leavers);
  const stop = trim.undated.length;
  if (stop > 0 || trim.lastSpared !== "")
    allowAtMaxmemory(s, jobKey(base, stop > 0 ? trim.undated[0] : trim.lastSpared));
  for (let i = 0; i < stop; i += 1) expireAt(s, base, trim.undated[i], trim.dueAts[i]);
  if (trim.lastSpared !== "") noteSpared(s, base, trim.state, bookmarkOf(s, trim), trim.lastSpared, trim.sparedCount);
}

/** Deletes the indexed jobs beyond a count, and indexes those that have `ended`. @cold */
function trimIndexed(s: Server, base: Bytes, behind: CountTrim, ended: Bytes[]): void {
  const state = behind.state;
  const count = behind.count;
  const isDead = state === "dead";
  if (!canIndexCounted(s, base, state)) return;
  // No job is deleted by the call that fails it.
  if (!isDead) indexCounted(s, base, state, count, ended);
  const entries = listCounted(s, base, state, count, isDead ? ended.length : 0, behind.indexedMost);
  if (isDead) indexCounted(s, base, state, count, ended);
  if (entries.length === 0) return;
  const newestFrom = startOfNewest(s, base, state, count);
  const trim = startTrim(state, count, AT_AN_ENDING, behind.queueCount);
  const settled: Bytes[] = [];
  const ids: Bytes[] = [];
  for (const entry of entries) {
    const id = idOfEntry(s, entry);
    const time = finishTimeOf(s, base, state, entry);
    if (time < 0) settled.push(entry);
    else if (time <= newestFrom && !(isDead && isTtlDue(s, base, id))) {
      settled.push(entry);
      if (!mustStay(s, base, trim, id)) ids.push(id);
    }
  }
  trim.leavers = { ids, aliases: aliasesOf(s, base, ids) };
  unindexCounted(s, base, state, settled);
  applyTrim(s, base, trim);
}

/** Applies the trim of a call in which jobs have `ended`. Upkeep catches up with default retention. @cold */
export function trimAfter(s: Server, base: Bytes, trim: CountTrim, ended: Bytes[]): void {
  applyTrim(s, base, trim);
  if (trim.indexedMost > 0 && trim.occasion === AT_AN_ENDING) trimIndexed(s, base, trim, ended);
}
