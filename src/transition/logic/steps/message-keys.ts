/**
 * Recognises a repeated message by its key: in the job, in the retried jobs that wait for its alias, or by a receipt.
 *
 * A receipt is a name that expires, so it outlasts the job. A key that a retry has reopened overrides it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { hasField, orEmpty, readFields } from "../../store/job.ts";
import { numberOfKey, REOPENED_KEY, UNKNOWN_KEY } from "../../store/journal.ts";
import { jobKey } from "../../store/keys.ts";
import { isNameTaken } from "../../store/names.ts";

/** Positions in a job's fields. */
const STEPS = 0;
const NEXT = 1;

/** Maximum jobs whose keys one send checks. */
const JOBS_MAX = 100;

/** Whether a message was sent before. The job may be gone, and `receipt` is empty for none. @cold */
export function isRepeat(s: Server, base: Bytes, id: Bytes, key: Bytes, receipt: Bytes): boolean {
  let next = id;
  let count = 0;
  while (next !== "" && count < JOBS_MAX) {
    const row = jobKey(base, next);
    const job = readFields(s, row, ["steps", "next"]);
    const number = job[STEPS] === false ? UNKNOWN_KEY : numberOfKey(s, row, key);
    if (number !== UNKNOWN_KEY) return number !== REOPENED_KEY;
    next = job[NEXT] !== false && hasField(s, row, "first_payload") ? orEmpty(job[NEXT]) : "";
    count += 1;
  }
  return receipt !== "" && isNameTaken(s, base, receipt);
}
