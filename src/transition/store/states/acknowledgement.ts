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
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { clearField, clearFields, countOf, readFields, setCount, writeField } from "../jobs/job.ts";
import { jobKey } from "../keys.ts";
import { occupyLane, releaseLane } from "../lanes/lane.ts";
import { dropLease } from "./leases.ts";
import { stopWaiting } from "./ready.ts";

/** The layout of `jobFields`. `attempts` is the fencing token, and `group` the lane. */
export const JOB = layout([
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

/**
 * Reads the fields that an acknowledgement needs.
 *
 * If a lease expired before its handler was known to have started, it counted as an interruption. The result shows it
 * as a stall, so that a late acknowledgement reverts both kinds of expiry in the same way.
 */
export function readJobFields(s: Server, row: Bytes): (Bytes | false)[] {
  const jobFields = readFields(s, row, JOB.all);
  const token = jobFields[JOB.attempts];
  if (jobFields[JOB.owner] === "" && token !== false && jobFields[JOB.reserved] === `-${token}`) {
    jobFields[JOB.stalled] = s.text(countOf(s, jobFields[JOB.stalled]) + 1);
    jobFields[JOB.deferred] = s.text(countOf(s, jobFields[JOB.deferred]) - 1);
    jobFields[JOB.reserved] = token;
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
  const attempts = jobFields[JOB.attempts];
  if (attempts === false) return gone;
  if (token === "0" || attempts !== token) return stale;
  const state = jobFields[JOB.state];
  if (state === "active" || (state === "pending" && jobFields[JOB.owner] !== false)) return "";
  return NOT_ACTIVE_ERROR;
}

/** Removes a stalled job from its waiting set and reverts the stall count, since its worker did not crash. */
function leaveWaiting(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  stopWaiting(s, base, id, jobFields[JOB.group]);
  setCount(s, jobKey(base, id), "stalled", countOf(s, jobFields[JOB.stalled]) - 1);
  if (jobFields[JOB.reserved] !== false) setCount(s, jobKey(base, id), "deferred", countOf(s, jobFields[JOB.deferred]));
}

/** Removes an acknowledged job from its set without updating its hash, which is about to be deleted. */
export function leavePlace(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  const lane = jobFields[JOB.group];
  if (jobFields[JOB.state] === "active") {
    dropLease(s, base, id);
    if (lane !== false) releaseLane(s, base, lane);
  } else leaveWaiting(s, base, id, jobFields);
}

/** Releases an acknowledged job's lease. A late acknowledgement also reverts the stall. */
export function endLease(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[]): void {
  const lane = jobFields[JOB.group];
  const row = jobKey(base, id);
  leavePlace(s, base, id, jobFields);
  if (lane === false) clearField(s, row, "owner");
  else clearFields(s, row, ["owner", "held"]);
  if (jobFields[JOB.reserved] !== false) clearFields(s, row, ["reserved", "drained"]);
}

/** Releases an acknowledged job's lease but keeps it counted as active, so that it blocks its ordered lane. */
export function keepLane(s: Server, base: Bytes, id: Bytes, jobFields: (Bytes | false)[], lane: Bytes): void {
  if (jobFields[JOB.state] === "active") dropLease(s, base, id);
  else {
    leaveWaiting(s, base, id, jobFields);
    occupyLane(s, base, lane);
  }
  clearField(s, jobKey(base, id), "owner");
  writeField(s, jobKey(base, id), "held", "1");
}
