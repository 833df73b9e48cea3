/**
 * What an add with newer data does about the job that it replaces, and about those that it leaves behind.
 *
 * dedup-rows.ts decides which job takes the data. These rules apply in the modes in which the newest data wins.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { waitedUntil } from "../../store/finished/results.ts";
import { hasChildList } from "../../store/flows/children.ts";
import { readField, readFields, wholeOr } from "../../store/jobs/job.ts";
import { pointAt, supersede, supersedePointed } from "../../store/jobs/newest.ts";
import { jobKey } from "../../store/keys.ts";
import { waitsForFirstPermit } from "../../store/limits/lines.ts";
import { readDueTime } from "../../store/states/schedule.ts";
import type { Update } from "./admission.ts";

/**
 * Whether new data for a waiting job needs a new ID. A handler may have sent the old one as an idempotency key, and its
 * provider would drop the new data as a repeat. The job stays if something else depends on that ID.
 */
export function needsNewId(s: Server, base: Bytes, id: Bytes, attempts: Bytes | false): boolean {
  if (attempts === "0" || waitsForFirstPermit(s, base, id)) return false;
  const row = jobKey(base, id);
  if (waitedUntil(s, readField(s, row, "wait"), 0) > 0) return false;
  for (const link of readFields(s, row, ["watch", "parent", "awaited_by", "steps", "follows"]))
    if (link !== false) return false;
  return !hasChildList(s, row);
}

/** Returns the end of the wait that a provider has asked of a job, or 0 for none. An operator can have shortened it. */
export function askedWaitEnd(s: Server, base: Bytes, id: Bytes): number {
  const [notBefore, dueInLane] = readFields(s, jobKey(base, id), ["not_before", "due"]);
  if (notBefore === false) return 0;
  const scheduled = readDueTime(s, base, id);
  const due = scheduled === false ? wholeOr(s, dueInLane, 0) : s.scaled(scheduled, 1);
  const until = Math.min(wholeOr(s, notBefore, 0), due);
  return until > s.now() ? until : 0;
}

/** Marks the jobs whose data is older than that of the updates. Call it once the new jobs are stored. */
export function supersedeOlder(s: Server, base: Bytes, updates: Update[]): void {
  for (const update of updates) {
    supersedePointed(s, base, update.name, update.taker);
    supersede(s, base, update.holder, update.name, update.taker);
    supersede(s, base, update.follower, update.name, update.taker);
    if (update.hasTtl) pointAt(s, base, update.taker);
  }
}
