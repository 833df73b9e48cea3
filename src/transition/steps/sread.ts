/**
 * `SREAD`: reads a job's journal and buffered messages.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSread } from "../check/steps/sread.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { readFields } from "../store/job.ts";
import { isLargeJournal, readJournal, readJournalMarks } from "../store/journal.ts";

/** Positions in the job's fields. */
const STATE = 0;
const CANCEL = 1;
const STEPS = 2;

/**
 * Keys: row, base. Arguments: id, optionally `brief`. Returns the time, the cancellation reason, the state and the
 * journal's fields, or -1 when gone.
 */
export function sread(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSread(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[0], ["state", "cancel", "steps"]);
  if (fields[STATE] === false) return -1;
  let journal: Bytes[] = [];
  if (fields[STEPS] !== false)
    journal = args.length > 1 && isLargeJournal(s, keys[0]) ? readJournalMarks(s, keys[0]) : readJournal(s, keys[0]);
  return [s.now(), fields[CANCEL], fields[STATE], journal];
}
