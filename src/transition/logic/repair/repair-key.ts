/**
 * Repairs the wake list, round-robin cursor, counters, rate window, settings and orphaned deduplication keys.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { WORKER_ENTRIES_MAX } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { isLimited } from "../../store/blocked.generated.ts";
import { clearTally, readTally } from "../../store/finished/counters.ts";
import { jobExists } from "../../store/jobs/job.ts";
import { freeName, nameOwner, nameTtl } from "../../store/jobs/names.ts";
import { boundTokens } from "../../store/jobs/tokens.ts";
import { jobKey } from "../../store/keys.ts";
import { CURSOR, clearCursor, readCursor } from "../../store/lanes/cursor.ts";
import { boundHalts } from "../../store/limits/halts.ts";
import { clearWindowCount, readWindowCount, windowTtl } from "../../store/limits/rates.ts";
import {
  deleteRecord,
  hasRecord,
  readNextRun,
  recordOf,
  schedulerSet,
  unindexScheduler,
  writeNextRun,
} from "../../store/schedulers.ts";
import { clearSetting, readSetting } from "../../store/settings.ts";
import { hasReadyJobs } from "../../store/states/ready.ts";
import { clearInvalidSignals, countSignals } from "../../store/wake.ts";
import { clearWorkers, countWorkerEntries } from "../../store/workers.ts";
import { LEFT, REPAIRED, RIGHT } from "./repair-job.ts";

/** Enforces the size limit and expiry of saved fencing tokens. */
export function repairTokens(s: Server, base: Bytes): number {
  return boundTokens(s, base) ? REPAIRED : RIGHT;
}

/** Makes the halts expire unless a holder renews its own. */
export function repairHalts(s: Server, base: Bytes): number {
  return boundHalts(s, base) ? REPAIRED : RIGHT;
}

/** Clears an oversized registry. Live workers register again at their next heartbeat. */
export function repairWorkers(s: Server, base: Bytes): number {
  if (countWorkerEntries(s, base) <= WORKER_ENTRIES_MAX) return RIGHT;
  clearWorkers(s, base);
  return REPAIRED;
}

/**
 * Clears an oversized or malformed wake list. The caller then signals any waiting work, even if the list was already
 * empty. `open` means the queue is not paused.
 */
export function repairWake(s: Server, base: Bytes, open: boolean): number {
  if (countSignals(s, base) > 0) return clearInvalidSignals(s, base) ? REPAIRED : RIGHT;
  return open && hasReadyJobs(s, base) && !isLimited(s, base) ? REPAIRED : RIGHT;
}

/** Deletes a deduplication key that has no expiry and points to a missing job. */
export function repairDedup(s: Server, base: Bytes, dedup: Bytes): number {
  if (!s.name(dedup)) return RIGHT;
  const owner = nameOwner(s, base, dedup);
  if (owner === false || nameTtl(s, base, dedup) !== -1) return RIGHT;
  if (s.branded(owner) && jobExists(s, jobKey(base, owner))) return RIGHT;
  freeName(s, base, dedup);
  return REPAIRED;
}

/** Whether a field is absent or a non-negative integer. */
function isCount(s: Server, text: Bytes | false): boolean {
  return text === false || s.int(text, 0, NUMBER_MAX);
}

/** Whether a field is absent or an integer. */
function isSigned(s: Server, text: Bytes | false): boolean {
  if (text === false) return true;
  return s.int(s.char(text, 0) === "-" ? text.slice(1) : text, 0, NUMBER_MAX);
}

/** Resets a malformed round-robin cursor. */
export function repairCursor(s: Server, base: Bytes): number {
  const fields = readCursor(s, base);
  if (fields === false) return RIGHT;
  if (isCount(s, fields[CURSOR.passed]) && isSigned(s, fields[CURSOR.credit]) && isCount(s, fields[CURSOR.share]))
    return RIGHT;
  clearCursor(s, base);
  return REPAIRED;
}

/** Resets a counter that cannot be incremented. */
export function repairCounter(s: Server, base: Bytes, which: Bytes, mayDestroy: boolean): number {
  if (which !== "completed" && which !== "failed") return RIGHT;
  const count = readTally(s, base, which);
  if (count === false || s.int(count, 0, NUMBER_MAX)) return RIGHT;
  if (!mayDestroy) return LEFT;
  clearTally(s, base, which);
  return REPAIRED;
}

/** Deletes a rate limit counter that is non-numeric or has no expiry. */
export function repairLimiter(s: Server, base: Bytes): number {
  const count = readWindowCount(s, base);
  if (count === false || (s.int(count, 0, NUMBER_MAX) && windowTtl(s, base) !== -1)) return RIGHT;
  clearWindowCount(s, base);
  return REPAIRED;
}

/** Deletes a malformed queue setting. */
export function repairSetting(s: Server, base: Bytes, field: Bytes, mayDestroy: boolean): number {
  const isOne = field === "concurrency" || field === "max" || field === "duration" || field === "burst";
  if (!isOne && field !== "keep_n" && field !== "keep_ms") return RIGHT;
  const text = readSetting(s, base, field);
  if (text === false || s.int(text, 0, NUMBER_MAX)) return RIGHT;
  if (!mayDestroy) return LEFT;
  clearSetting(s, base, field);
  return REPAIRED;
}

/** Marks a scheduler without a next occurrence for recomputation, or removes one without a record. */
export function repairRepeat(s: Server, base: Bytes, kind: Bytes, name: Bytes): number {
  if (kind !== "repeat" && kind !== "cron") return RIGHT;
  const set = schedulerSet(base, kind);
  const record = recordOf(set, name);
  const score = readNextRun(s, set, name);
  if (s.name(name) && hasRecord(s, record)) {
    if (score !== false && s.int(score, 0, NUMBER_MAX)) return RIGHT;
    writeNextRun(s, set, name, 0);
    return REPAIRED;
  }
  let gone = unindexScheduler(s, set, name);
  if (s.name(name)) gone += deleteRecord(s, record);
  return gone > 0 ? REPAIRED : RIGHT;
}
