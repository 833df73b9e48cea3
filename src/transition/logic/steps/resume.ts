/**
 * Resumes a job that is suspended at a step.
 *
 * Everything that can end a wait increments the journal's `version`. A worker suspends a job only at the version that
 * it has seen, so no wake-up is lost.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { awaitingKey, jobKey, scheduleKey, stepsKey } from "../../store/keys.ts";
import { readPlace } from "../../store/ready.ts";
import { wakeIfClaimable } from "../../store/wake.ts";
import { promoteJob } from "../claim/promote-due.ts";
import { isSuspended } from "./journal.ts";

/** Positions in the fields that `promoteJob` takes. */
const STATE = 0;
const LANE = 1;

/** Positions in the fields that show a suspension. */
const ATTEMPTS = 1;
const STEPS = 2;

/**
 * Makes a job ready that is scheduled or waits for children. With `open`, wakes a worker.
 *
 * @cold
 */
export function resumeNow(s: Server, base: Bytes, id: Bytes, open: boolean): void {
  const fields = s.call("HMGET", jobKey(base, id), "state", "group", "priority", "owner");
  readPlace(s, base, fields[LANE]);
  s.call("ZREM", scheduleKey(base), id);
  if (fields[STATE] === "awaiting_children") s.call("ZREM", awaitingKey(base), id);
  promoteJob(s, base, id, fields);
  wakeIfClaimable(s, base, open);
}

/**
 * Makes a job ready if it is suspended at a step.
 *
 * @cold
 */
export function resumeSteps(s: Server, base: Bytes, id: Bytes, open: boolean): void {
  const fields = s.call("HMGET", jobKey(base, id), "state", "attempts", "steps");
  if (fields[STATE] === "scheduled" && isSuspended(fields[STEPS], fields[ATTEMPTS])) resumeNow(s, base, id, open);
}

/**
 * Records that a wait may have ended, and resumes the job.
 *
 * @cold
 */
export function signalSteps(s: Server, base: Bytes, id: Bytes, open: boolean): void {
  s.call("HINCRBY", stepsKey(jobKey(base, id)), "version", 1);
  resumeSteps(s, base, id, open);
}
