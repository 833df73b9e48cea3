/**
 * Chooses the finished jobs that a count deletes: those beyond the newest ones that it keeps, oldest first.
 *
 * No count deletes a job that asked to be kept by `false` or an age. If the age came with a count, only a count that is
 * at least as large deletes the job. Nor does a count delete a dead job whose clean-up has failed, that holds a lane,
 * or whose death a sweep has yet to report.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { KEEP_ALL } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../../bound.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { isFailedCleanUp } from "../../store/facts.ts";
import {
  countFinished,
  dropOldest,
  expireAt,
  type Leavers,
  listOldest,
  readExpiry,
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

/** The most jobs that one trim reads and spares. */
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
  let at = 0;
  while (at < oldest.length && ids.length < most) {
    const id = oldest[at];
    at += 1;
    if (trim.state === "dead" && isUnreported(s, base, id, reported)) isSettled = false;
    else if (!mustStay(s, base, trim, id)) ids.push(id);
    else if (isSettled) {
      // Most queues spare nothing, and never read the bookmark.
      const skipped = at === 1 && trim.sparedCount === 0 ? countSpared(s, base, trim.state, bookmarkOf(s, trim)) : 0;
      if (skipped > 0) {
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
