/**
 * Decides which jobs are plain: a bulk action may change them without applying the client's rules and warnings.
 *
 * It lists the fields that are harmless, and not those that matter. So a job with a field that a later rule adds, or
 * that another implementation has written, keeps going through those rules.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { hasChildList } from "../store/flows/children.ts";
import { listFieldNames } from "../store/jobs/job.ts";
import type { JobField } from "../store/jobs/job-field.generated.ts";

/** The state of one call that takes plain jobs. */
export interface PlainCall {
  /** The fields for which a bulk action has no rule, apart from those of the server's own transitions. */
  readonly harmless: Record<string, boolean>;
  /** The work that it may still do, in about microseconds of a script. It takes no further job once that is used. */
  budget: number;
}

/** Enough for 100 small jobs without a lane. */
const CALL_BUDGET = 2200;

export function startPlainCall(): PlainCall {
  const fields: JobField[] = [
    "state",
    "attempts",
    "payload",
    "name",
    "group",
    "priority",
    "lifo",
    "cost",
    "opts",
    "tags",
    "dedup",
    "alias",
    "pointer",
    "not_before",
    "latest",
    "expires",
    "claim_expires",
    "deadline_ms",
    "deadline_at",
    "ready_at",
    "reserved",
    "started_at",
    "finished_at",
    "worker",
    "stalled",
    "deferred",
    "retried_after",
    "progress",
    "result",
    "last_error",
    "death_cause",
    "kept",
    "holds_lane",
    "history_next",
    "log_next",
  ];
  const harmless: Record<string, boolean> = {};
  for (const field of fields) harmless[field] = true;
  return { harmless, budget: CALL_BUDGET };
}

/** Whether a job is plain, provided that it is neither active nor gone. Each of its log lines adds to the work. */
export function isPlainJob(s: Server, call: PlainCall, row: Bytes): boolean {
  const harmless = call.harmless;
  const names = listFieldNames(s, row);
  call.budget -= names.length;
  for (const name of names) {
    if (harmless[name] !== true && name.slice(0, 8) !== "history:" && name.slice(0, 4) !== "log:") return false;
  }
  return !hasChildList(s, row);
}

/** Counts the work of changing a job. `errorBytes` is the length of the error that a retry copies into its history. */
export function chargeChange(call: PlainCall, lane: Bytes | false, errorBytes: number): void {
  // A short error is usually a stack trace in ASCII, which is several times cheaper to encode than others.
  call.budget -= (lane === false ? 14 : 38) + Math.floor(errorBytes / (errorBytes > 1024 ? 6 : 64));
}
