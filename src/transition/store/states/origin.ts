/** Where a job is before `changeState` (state.ts) moves it, and how it leaves that place. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { cancelExpiry, removeFromFinished, typeCheckExpiry } from "../finished/finished.ts";
import { deleteOutcome } from "../finished/results.ts";
import { clearField, clearFields, orEmpty } from "../jobs/job.ts";
import { jobKey } from "../keys.ts";
import { endAbsence } from "../lanes/away-jobs.ts";
import { releaseLane } from "../lanes/lane.ts";
import { endLease, JOB, keepLane, leavePlace } from "./acknowledgement.ts";
import { removeFromAwaiting, typeCheckAwaiting } from "./awaiting.ts";
import { type Change, noteFreeSlot } from "./change.ts";
import { stopWaiting } from "./ready.ts";
import { unscheduleJob } from "./schedule.ts";

const NO_SET = 0;
const LEASE = 1;
const SCHEDULE = 2;
const AWAITING = 3;

export interface Origin {
  readonly originKind: number;
  readonly jobId: Bytes;
  /** The job's `group` and `priority` fields, which place it if it becomes ready. */
  readonly jobLane: Bytes | false;
  readonly jobPriority: Bytes | false;
  /** For a lease, the fields from `readJobFields`; otherwise empty. */
  readonly jobFields: (Bytes | false)[];
  /** Whether the job goes on blocking its ordered lane after the lease. */
  readonly keepsLane: boolean;
}

/**
 * A job whose acknowledgement `judge` has accepted. With `keepsLane`, it still counts as active in its lane.
 *
 * @inline
 */
export function fromLease(id: Bytes, jobFields: (Bytes | false)[], keepsLane: boolean): Origin {
  return {
    originKind: LEASE,
    jobId: id,
    jobLane: jobFields[JOB.group],
    jobPriority: jobFields[JOB.priority],
    jobFields,
    keepsLane,
  };
}

/** A scheduled job. @inline */
export function fromSchedule(id: Bytes, lane: Bytes | false, priority: Bytes | false): Origin {
  return { originKind: SCHEDULE, jobId: id, jobLane: lane, jobPriority: priority, jobFields: [], keepsLane: false };
}

/** A parent that waits for its children. @inline */
export function fromAwaiting(id: Bytes, lane: Bytes | false, priority: Bytes | false): Origin {
  return { originKind: AWAITING, jobId: id, jobLane: lane, jobPriority: priority, jobFields: [], keepsLane: false };
}

/** A job that the caller has already taken out of its set, usually together with others. @inline */
export function fromNoSet(id: Bytes, lane: Bytes | false, priority: Bytes | false): Origin {
  return { originKind: NO_SET, jobId: id, jobLane: lane, jobPriority: priority, jobFields: [], keepsLane: false };
}

/** Whether the job's fields are in `jobFields`. @inline */
export function isLease(from: Origin): boolean {
  return from.originKind === LEASE;
}

/** @inline */
export function isAwaitingOrigin(from: Origin): boolean {
  return from.originKind === AWAITING;
}

/**
 * Whether leaving is normally the command's first write, so that the destination must be type-checked now. The other
 * moves follow earlier writes, and their callers check ahead of those.
 *
 * @inline
 */
export function isFirstWrite(from: Origin): boolean {
  return from.originKind === LEASE || from.originKind === SCHEDULE;
}

/** Takes a job out of its set. That is a deletion, which `maxmemory` allows. `isKept`: the job's hash stays. @inline */
export function leaveOrigin(s: Server, change: Change, from: Origin, isKept: boolean): void {
  const base = change.base;
  const id = from.jobId;
  const lane = from.jobLane;
  if (from.originKind === LEASE) {
    if (from.keepsLane && lane !== false) keepLane(s, base, id, from.jobFields, lane);
    else if (isKept) endLease(s, base, id, from.jobFields);
    else leavePlace(s, base, id, from.jobFields);
    noteFreeSlot(change, lane);
  } else if (from.originKind !== NO_SET) {
    if (from.originKind === AWAITING) removeFromAwaiting(s, base, id);
    unscheduleJob(s, base, id);
  }
}

/** Takes a job out of `completed` or `dead`, and ends its age limit. */
export function leaveFinished(s: Server, base: Bytes, id: Bytes, state: Bytes): void {
  removeFromFinished(s, base, state, id);
  cancelExpiry(s, base, id);
}

/**
 * Takes a job out of the set of its current state, and deletes the fields of that state. `jobFields` is the result of
 * `readJobFields`. Follow it with a `changeState` from {@link fromNoSet}.
 */
export function leaveAnyState(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  const row = jobKey(base, id);
  const state = jobFields[JOB.state];
  const lane = jobFields[JOB.group];
  if (state === "active") endLease(s, base, id, jobFields);
  else if (state === "pending") {
    stopWaiting(s, base, id, lane);
    clearFields(s, row, ["owner", "held"]);
  } else if (state === "completed" || state === "dead") {
    typeCheckExpiry(s, base);
    leaveFinished(s, base, id, orEmpty(state));
    clearFields(s, row, ["finished_at", "kept", "cancel", "cancel_cause", "death_cause", "withdrawn", "failed_child"]);
    deleteOutcome(s, row);
  } else {
    typeCheckAwaiting(s, base);
    unscheduleJob(s, base, id);
    removeFromAwaiting(s, base, id);
    if (lane !== false) endAbsence(s, base, id, lane);
    if (lane !== false && clearField(s, row, "held")) releaseLane(s, base, lane);
  }
}
