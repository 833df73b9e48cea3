/**
 * Recognises a repeated message by its key: in the job, in the retried jobs that wait for its alias, or by a receipt.
 *
 * A receipt is a name that expires, so it outlasts the job. A key that a retry has reopened overrides it.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { hasField, jobExists, orEmpty, readFields } from "../../store/job.ts";
import {
  keyOfNumber,
  numberOfKey,
  REOPENED_KEY,
  readJournalFields,
  rememberMessageKey,
  UNKNOWN_KEY,
} from "../../store/journal.ts";
import { jobKey } from "../../store/keys.ts";
import { copyMessageKeys, moveMessageKeys } from "../../store/mailbox-move.ts";
import { isNameTaken } from "../../store/names.ts";
import { listTaken } from "./reopened-keys.ts";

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

/** Positions in the journal's fields. */
const EPOCH = 0;
const BUFFERED = 1;

/**
 * Gives a successor all message keys of a job that has ended. A retained job needs those of its own messages for a
 * retry. Its waits show which they are, unless it has discarded steps or keeps unread messages.
 */
export function passMessageKeys(s: Server, from: Bytes, to: Bytes): void {
  const isRetained = jobExists(s, from);
  const journal = readJournalFields(s, from, ["epoch", "buffered"]);
  const keepsAll = isRetained && (journal[EPOCH] !== false || journal[BUFFERED] !== "0");
  if (keepsAll || !moveMessageKeys(s, from, to)) copyMessageKeys(s, from, to, 0, 0);
  else if (isRetained) {
    for (const number of listTaken(s, from)) {
      const key = keyOfNumber(s, to, number);
      if (key !== "") rememberMessageKey(s, from, key, number);
    }
  }
}
