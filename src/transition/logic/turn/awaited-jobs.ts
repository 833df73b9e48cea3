/**
 * Delivers the results of jobs that complete in a run (complete-run.ts) to the callers that wait for them.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  doneOutcome,
  isObserved,
  leaveOutcome,
  notifyWaiters,
  publishOutcome,
  waitedUntil,
} from "../../store/finished/results.ts";
import { readField } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";

/** A completing job whose result a caller waits for. */
export interface Awaited {
  readonly id: Bytes;
  readonly result: Bytes | false;
  readonly waiters: Bytes;
  /** When the last caller gives up. */
  readonly until: number;
}

/**
 * Reads a job with the field `wait`. Returns `false` if it is watched or has output, or its callers have left. @cold
 */
export function readAwaited(s: Server, base: Bytes, id: Bytes, wait: Bytes, result: Bytes | false): Awaited | false {
  const waiters = readField(s, jobKey(base, id), "waiters");
  const until = waitedUntil(s, wait, 0);
  if (waiters === false || isObserved(waiters) || until === 0) return false;
  const awaited: Awaited = { id, result, waiters, until };
  return awaited;
}

/**
 * Announces the results of a run that has awaited jobs, before its first write. A caller expects each outcome right
 * before the job's own notice. The other jobs get a notice only if their results are kept.
 *
 * @cold
 */
export function announceAwaited(s: Server, base: Bytes, ids: Bytes[], jobs: Awaited[], resultMs: number): void {
  let next = 0;
  for (const id of ids) {
    const isAwaited = next < jobs.length && jobs[next].id === id;
    if (isAwaited) {
      publishOutcome(s, base, id, jobs[next].waiters, jobs[next].result, resultMs);
      next += 1;
    }
    if (isAwaited || resultMs > 0) notifyWaiters(s, base, id);
  }
}

/** Stores the outcomes that a caller waits for longer than the run keeps them. @cold */
export function keepAwaited(s: Server, base: Bytes, jobs: Awaited[], resultMs: number): void {
  for (const job of jobs) {
    if (job.until - s.now() > resultMs) leaveOutcome(s, base, job.id, doneOutcome(job.result), job.until);
  }
}
