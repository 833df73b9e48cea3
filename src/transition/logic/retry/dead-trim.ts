/**
 * Enforces the count of dead jobs.
 *
 * No count deletes a job whose clean-up has failed, or whose death a sweep has yet to report. Default retention also
 * spares the jobs that were asked to stay. Spared jobs are in addition to the count.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  countFinished,
  dropOldest,
  type Leavers,
  listOldest,
  TRIM_MAX,
  typeCheckExpiry,
} from "../../store/finished/finished.ts";
import { countSpared, noteSpared } from "../../store/finished/spared.ts";
import { orEmpty, readFields, writeField } from "../../store/jobs/job.ts";
import { aliasesOf } from "../../store/jobs/name-release.ts";
import { typeCheckTokens } from "../../store/jobs/tokens.ts";
import { isTtlDue } from "../../store/jobs/ttl.ts";
import { jobKey } from "../../store/keys.ts";
import { DEAD_KEPT, deadLimit, type RetentionPolicy } from "../finish/retention.ts";
import { ownDeadCount } from "../options/job-policy.ts";

/** The most jobs that one trim reads and spares. */
const SPARED_MAX = 25;

/** What a trim has found, before the first write. */
export interface DeadTrim {
  readonly leavers: Leavers;
  readonly bookmark: Bytes;
  /** The last job that later trims can skip, if that has changed, and the number of jobs up to it. */
  readonly lastSpared: Bytes;
  readonly sparedCount: number;
}

/** Positions in the fields that {@link mustStay} reads. */
const CLEAN_UP = 0;
const KEPT = 1;
const OPTS = 2;

function mustStay(s: Server, row: Bytes, isDefault: boolean): boolean {
  const job = readFields(s, row, ["clean_up", "kept", "opts"]);
  if (job[CLEAN_UP] !== false && job[CLEAN_UP] !== "done") return true;
  return isDefault && (job[KEPT] !== false || ownDeadCount(s, orEmpty(job[OPTS])) > DEAD_KEPT);
}

function isUnreported(s: Server, base: Bytes, id: Bytes, reported: Bytes[]): boolean {
  if (!isTtlDue(s, base, id)) return false;
  for (const other of reported) if (other === id) return false;
  return true;
}

/** Chooses up to `most` of the `excess` oldest jobs. @cold */
function chooseLeavers(
  s: Server,
  base: Bytes,
  isDefault: boolean,
  excess: number,
  most: number,
  reported: Bytes[],
): DeadTrim | false {
  const bookmark = isDefault ? "spared_by_default" : "spared";
  let sparedCount = countSpared(s, base, bookmark);
  if (sparedCount >= excess) return false;
  const ids: Bytes[] = [];
  let lastSpared = "";
  let isSettled = true;
  const oldest = listOldest(s, base, "dead", sparedCount, Math.min(excess, sparedCount + most + SPARED_MAX) - 1);
  const stop = oldest.length;
  for (let i = 0; i < stop && ids.length < most; i += 1) {
    const id = oldest[i];
    if (isUnreported(s, base, id, reported)) isSettled = false;
    else if (!mustStay(s, jobKey(base, id), isDefault)) ids[ids.length] = id;
    else if (isSettled) {
      lastSpared = id;
      sparedCount += 1;
    }
  }
  const leavers: Leavers = { ids, aliases: aliasesOf(s, base, ids) };
  return { leavers, bookmark, lastSpared, sparedCount };
}

/**
 * Type-checks keys for `deaths` failures and finds the dead jobs to evict. A job is never evicted by the call that
 * fails it, so it can be inspected. `reported` are earlier deaths that this call reports.
 */
export function readDeaths(
  s: Server,
  base: Bytes,
  policy: RetentionPolicy,
  deaths: number,
  reported: Bytes[],
): DeadTrim | false {
  typeCheckTokens(s, base);
  const size = countFinished(s, base, "dead");
  typeCheckExpiry(s, base);
  const excess = Math.min(size + deaths - deadLimit(policy), size);
  if (excess <= 0) return false;
  return chooseLeavers(
    s,
    base,
    policy.deadCount === DEAD_KEPT,
    excess,
    deaths + reported.length + TRIM_MAX - 1,
    reported,
  );
}

/** Evicts the jobs that {@link readDeaths} found. @cold */
export function trimDead(s: Server, base: Bytes, trim: DeadTrim): void {
  dropOldest(s, base, "dead", trim.leavers);
  if (trim.lastSpared !== "") noteSpared(s, base, trim.bookmark, trim.lastSpared, trim.sparedCount);
}

/** Marks a dead job whose policy keeps more than the default, which its worker's options would not show later. */
export function markKept(s: Server, base: Bytes, id: Bytes, policy: RetentionPolicy): void {
  if (policy.deadCount > DEAD_KEPT && deadLimit(policy) > DEAD_KEPT && !s.shared())
    writeField(s, jobKey(base, id), "kept", "1");
}
