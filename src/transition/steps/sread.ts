/**
 * `SREAD`: reads a job's journal and buffered messages.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSread } from "../check/steps/sread.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { SREAD_GONE } from "../spec-names.generated.ts";
import { readFields } from "../store/jobs/job.ts";
import { isLargeJournal, readJournal, readJournalHeaders, readJournalMarks } from "../store/steps/journal.ts";

/** Positions in the job's fields. */
const STATE = 0;
const CANCEL = 1;
const STEPS = 2;

/**
 * Keys: row, base. Arguments: id, optionally `brief` or `headers`. Returns the time, the cancellation reason, the state
 * and the journal's fields, or -1 when gone.
 */
export function sread(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSread(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[0], ["state", "cancel", "steps"]);
  if (fields[STATE] === false) return SREAD_GONE;
  let journal: Bytes[] = [];
  if (fields[STEPS] !== false) {
    if (args.length > 1 && isLargeJournal(s, keys[0])) journal = readJournalMarks(s, keys[0]);
    else if (args.length > 1 && args[1] === "headers") journal = readJournalHeaders(s, keys[0]);
    else journal = readJournal(s, keys[0]);
  }
  return [s.now(), fields[CANCEL], fields[STATE], journal];
}
