/**
 * Validates an acknowledgement and releases the lease. `jobFields` is the job's fields as {@link readJobFields} returns
 * them, which include the worker that has its lease.
 *
 * The fencing token must be current, and the job active, or stalled and not yet reclaimed. An empty `owner`
 * distinguishes a stalled job from a deliberately requeued one, whose token is spent. Check order: existence, token,
 * state.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { NOT_ACTIVE_ERROR } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { clearField, clearFields, countOf, readFields, setCount, writeField } from "../jobs/job.ts";
import { jobKey } from "../keys.ts";
import { occupyLane, releaseLane } from "../lanes/lane.ts";
import { dropLease } from "./leases.ts";
import { stopWaiting } from "./ready.ts";

// Positions in `jobFields`.

/** `attempts`, which is the fencing token. */
export const JOB_TOKEN = 0;
export const JOB_STATE = 1;
export const JOB_OWNER = 2;
/** `group`. */
export const JOB_LANE = 3;
export const JOB_PRIORITY = 4;
export const JOB_STALLED = 5;
export const JOB_DEFERRED = 6;
export const JOB_CANCEL = 7;
export const JOB_DEDUP = 8;
export const JOB_WAIT = 9;
export const JOB_PARENT = 10;
export const JOB_RESERVED = 11;
export const JOB_STARTED_AT = 12;
export const JOB_TAGS = 13;

/**
 * Reads the fields that an acknowledgement needs.
 *
 * If a lease expired before its handler was known to have started, it counted as an interruption. The result shows it
 * as a stall, so that a late acknowledgement reverts both kinds of expiry in the same way.
 */
export function readJobFields(s: Server, row: Bytes): (Bytes | false)[] {
  const jobFields = readFields(s, row, [
    "attempts",
    "state",
    "owner",
    "group",
    "priority",
    "stalled",
    "deferred",
    "cancel",
    "dedup",
    "wait",
    "parent",
    "reserved",
    "started_at",
    "tags",
  ]);
  const token = jobFields[JOB_TOKEN];
  if (jobFields[JOB_OWNER] === "" && token !== false && jobFields[JOB_RESERVED] === `-${token}`) {
    jobFields[JOB_STALLED] = s.text(countOf(s, jobFields[JOB_STALLED]) + 1);
    jobFields[JOB_DEFERRED] = s.text(countOf(s, jobFields[JOB_DEFERRED]) - 1);
    jobFields[JOB_RESERVED] = token;
  }
  return jobFields;
}

/** Whether a fencing token is current. `0` is the initial value and is never valid. */
export function isCurrent(attempts: Bytes | false, token: Bytes): boolean {
  return token !== "0" && attempts === token;
}

/**
 * Whether a job is leased to a worker other than `worker`. A failover that loses a claim lets the next claim take the
 * same token, so only the owner tells the two runs apart.
 */
export function hasOtherOwner(owner: Bytes | false, worker: Bytes): boolean {
  return owner !== false && owner !== "" && owner !== worker;
}

/** Validates an acknowledgement and returns an error or an empty string. The command supplies `gone` and `stale`. */
export function judge(jobFields: (Bytes | false)[], token: Bytes, gone: Bytes, stale: Bytes): Bytes {
  const attempts = jobFields[JOB_TOKEN];
  if (attempts === false) return gone;
  if (token === "0" || attempts !== token) return stale;
  const state = jobFields[JOB_STATE];
  if (state === "active" || (state === "pending" && jobFields[JOB_OWNER] !== false)) return "";
  return NOT_ACTIVE_ERROR;
}

/** Removes a stalled job from its waiting set and reverts the stall count, since its worker did not crash. */
function leaveWaiting(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  stopWaiting(s, base, id, jobFields[JOB_LANE]);
  setCount(s, jobKey(base, id), "stalled", countOf(s, jobFields[JOB_STALLED]) - 1);
  if (jobFields[JOB_RESERVED] !== false) setCount(s, jobKey(base, id), "deferred", countOf(s, jobFields[JOB_DEFERRED]));
}

/** Removes an acknowledged job from its set without updating its hash, which is about to be deleted. */
export function leavePlace(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  const lane = jobFields[JOB_LANE];
  if (jobFields[JOB_STATE] === "active") {
    dropLease(s, base, id);
    if (lane !== false) releaseLane(s, base, lane);
  } else leaveWaiting(s, base, id, jobFields);
}

/** Releases an acknowledged job's lease. A late acknowledgement also reverts the stall. */
export function endLease(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  const lane = jobFields[JOB_LANE];
  const row = jobKey(base, id);
  leavePlace(s, base, id, jobFields);
  if (lane === false) clearField(s, row, "owner");
  else clearFields(s, row, ["owner", "held"]);
  if (jobFields[JOB_RESERVED] !== false) clearFields(s, row, ["reserved", "drained"]);
}

/** Releases an acknowledged job's lease but keeps it counted as active, so that it blocks its ordered lane. */
export function keepLane(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[], lane: Bytes): void {
  if (jobFields[JOB_STATE] === "active") dropLease(s, base, id);
  else {
    leaveWaiting(s, base, id, jobFields);
    occupyLane(s, base, lane);
  }
  clearField(s, jobKey(base, id), "owner");
  writeField(s, jobKey(base, id), "held", "1");
}
