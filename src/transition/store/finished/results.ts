/**
 * Delivers results to waiting callers.
 *
 * A caller stores its deadline in the `wait` field. Finishing that job publishes on `results` and stores the outcome in
 * `job:<id>:result` until the deadline, so it outlives the job hash. Nothing happens unless a result was requested.
 * Callers that count themselves in `waiters` also get a small outcome in the message, which saves them a request.
 * Publishing precedes the job's writes, so a missing channel permission loses nothing.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { ALIAS_PREFIX, RESULT_BYTES_MAX } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { OBSERVED_DIGITS } from "../events/watchers.ts";
import { readField, writeFields } from "../jobs/job.ts";
import { jobKey, resultKey, resultNameKey, resultsChannel } from "../keys.ts";

/** Maximum outcome size in a message. Every process that waits for a result of the queue receives it. */
const PUBLISHED_BYTES_MAX = 4096;

/**
 * Returns when a stored outcome expires; 0 if not requested. A positive `resultMs` stores it even without a waiting
 * caller.
 */
export function waitedUntil(s: Server, wait: Bytes | false, resultMs: number): number {
  const now = s.now();
  const until = resultMs > 0 ? Math.min(now + resultMs, NUMBER_MAX) : 0;
  if (wait === false || !s.int(wait, 0, NUMBER_MAX)) return until;
  const marked = s.num(wait);
  return marked > now ? Math.max(marked, until) : until;
}

/** Notifies waiting callers that a job finished. */
export function notifyWaiters(s: Server, base: Bytes, id: Bytes): void {
  s.call("PUBLISH", resultsChannel(base), id);
}

/** Records a caller that waits `ms` for an unfinished job. `wait` and `waiters` are the job's stored fields. */
export function addWaiter(s: Server, row: Bytes, wait: Bytes | false, waiters: Bytes | false, ms: number): void {
  const count = waiters !== false && s.int(waiters, 1, NUMBER_MAX - 1) ? s.num(waiters) : 0;
  writeFields(s, row, ["wait", waitedUntil(s, wait, ms), "waiters", count + 1]);
}

/**
 * Notifies waiting callers that a job completed. Call it before the job's hash is deleted. Returns whether the job is
 * watched or has output.
 */
export function notifyResult(s: Server, base: Bytes, id: Bytes, result: Bytes | false, resultMs: number): boolean {
  const waiters = readField(s, jobKey(base, id), "waiters");
  if (waiters !== false) publishOutcome(s, base, id, waiters, result, resultMs);
  notifyWaiters(s, base, id);
  return isObserved(waiters);
}

/** Whether a job with this `waiters` field is watched or has output. */
export function isObserved(waiters: Bytes | false): boolean {
  return waiters !== false && waiters.length >= OBSERVED_DIGITS;
}

/** Sends a completed job's outcome to the callers that `waiters` counts. {@link notifyWaiters} must follow. */
export function publishOutcome(
  s: Server,
  base: Bytes,
  id: Bytes,
  waiters: Bytes,
  result: Bytes | false,
  resultMs: number,
): void {
  const outcome = result !== false && result.length > PUBLISHED_BYTES_MAX ? "" : doneOutcome(result);
  s.call("PUBLISH", resultsChannel(base), `${id} ${waiters} ${s.text(resultMs)} ${outcome}`);
}

/** A completed job's outcome: `c` without a result, `r` and the result, `l` for one that is too large. @inline */
export function doneOutcome(result: Bytes | false): Bytes {
  if (result === false) return "c";
  return result.length > RESULT_BYTES_MAX ? "l" : `r${result}`;
}

/**
 * Returns the key under which a job's custom ID finds its kept result, or an empty string if it has no custom ID. The
 * alias itself ends with the job, so that the ID can be added again.
 */
export function resultAliasKey(base: Bytes, alias: Bytes | false): Bytes {
  return alias !== false && alias.slice(0, 4) === ALIAS_PREFIX ? resultNameKey(base, alias.slice(4)) : "";
}

/** Stores a finished job's outcome. */
export function leaveOutcome(s: Server, base: Bytes, id: Bytes, outcome: Bytes, until: number): void {
  s.call("SET", resultKey(jobKey(base, id)), outcome, "PXAT", until);
}

/** Returns the outcome that was stored for a job, which may be gone. */
export function readOutcome(s: Server, row: Bytes): Bytes | false {
  return s.call("GET", resultKey(row));
}

/** Deletes the outcome of a job that runs again. Otherwise `RESULT` could report it once the job is gone. */
export function deleteOutcome(s: Server, row: Bytes): void {
  s.call("DEL", resultKey(row));
}

/** Lets a custom ID find a job's outcome for as long as that is stored. `key` comes from {@link resultAliasKey}. */
export function linkOutcome(s: Server, key: Bytes, id: Bytes, until: number): void {
  s.call("SET", key, id, "PXAT", until);
}

export function unlinkOutcome(s: Server, key: Bytes): void {
  s.call("DEL", key);
}
