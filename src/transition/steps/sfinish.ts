/**
 * `SFINISH`: completes a job that `SSTART` has added. If the job has unread messages, a successor gets them.
 *
 * The successor is the job as it was added, so it makes no difference whether a message arrives just before the
 * completion or just after it. One that neither takes nor receives a message has no successor itself, or a message that
 * the handler never reads would start jobs forever.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import { checkSfinish } from "../check/steps/sfinish.generated.ts";
import { completeWith } from "../job/complete.ts";
import { admitRuns, startAdmission } from "../logic/enqueue/admit-jobs.ts";
import { completedPolicy } from "../logic/finish/retention.ts";
import { integerMember } from "../logic/options/json-member.ts";
import type { Server, TransitionReply } from "../server.ts";
import { judge, readHolder } from "../store/holder.ts";
import { isJobId, jobExists, NO_JOB_ID, orEmpty, readField, readFields, wholeOr, writeFields } from "../store/job.ts";
import { emptyMailbox, ONLY_MESSAGES, readJournalFields, readMailbox, writeMailbox } from "../store/journal.ts";
import { jobKey } from "../store/keys.ts";
import { freeName, nameOwner } from "../store/names.ts";
import { waitingKey } from "../store/ready.ts";

/** Positions in the fields that {@link successorRun} reads, which are in the order of {@link LETTERS}. */
const OPTS = 3;
const DELAY = 4;
const ALIAS = 5;
const LETTERS = "npgoijce";

/** Positions in the job's fields. */
const STEPS = 0;
const FIRST_PAYLOAD = 1;
const INHERITED = 2;

/** Positions in the journal's fields. */
const SENT = 0;
const BUFFERED = 1;

/** Builds the `ADMIT` run of a successor. It has no alias if another job has taken that over. */
function successorRun(s: Server, base: Bytes, id: Bytes, next: Bytes, payload: Bytes): Bytes[] {
  const row = jobKey(base, id);
  const values = readFields(s, row, ["name", "priority", "group", "opts", "delay", "alias", "cost", "deadline_ms"]);
  const delay = integerMember(s, orEmpty(values[OPTS]), "delay", NUMBER_MAX, 0);
  values[DELAY] = delay > 0 ? s.text(delay) : false;
  const alias = values[ALIAS];
  const owner = alias === false ? false : nameOwner(s, base, alias);
  if (owner !== false && owner !== id) values[ALIAS] = false;
  const run: Bytes[] = ["", "1", next, payload];
  const stop = LETTERS.length;
  for (let i = 0; i < stop; i += 1) {
    const value = values[i];
    if (value !== false) {
      run[0] = `${run[0]}${s.char(LETTERS, i)}`;
      run[run.length] = value;
    }
  }
  return run;
}

/**
 * Keys: row, base. Arguments: id, token, the successor's ID or empty, keep_n, keep_ms, result_ms, optionally a result.
 * Returns `completed`, `passed_on`, `unread`, `needs_id` or `gone`.
 */
export function sfinish(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSfinish(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[0];
  const base = keys[1];
  const next = args[2];
  const verdict = judge(readHolder(s, row), args[1], "gone", "EMQSTALE complete token mismatch");
  if (verdict !== "") return verdict === "gone" ? verdict : s.error(verdict);
  const completion: Bytes[] = [args[0], args[1]];
  if (args.length > 6) completion[2] = args[6];
  const job = readFields(s, row, ["steps", "first_payload", "inherited"]);
  const counts = readJournalFields(s, row, ["sent", "buffered"]);
  const hasUnread = job[STEPS] !== false && wholeOr(s, counts[BUFFERED], 0) > 0;
  const mark = `${orEmpty(counts[SENT])} ${orEmpty(counts[BUFFERED])}`;
  const payload = job[FIRST_PAYLOAD];
  if (!hasUnread || payload === false || job[INHERITED] === mark) {
    completeWith(s, base, row, completion, completedPolicy(s, args, 3));
    return hasUnread ? "unread" : "completed";
  }
  if (next !== "" && !(s.branded(next) && isJobId(next))) return s.error(NO_JOB_ID);
  const nextRow = jobKey(base, next);
  if (next === "" || jobExists(s, nextRow)) return "needs_id";
  const run = successorRun(s, base, args[0], next, payload);
  const alias = run[0].indexOf("j") >= 0 ? readField(s, row, "alias") : false;
  const mailbox = readMailbox(s, row);

  completeWith(s, base, row, completion, completedPolicy(s, args, 3));
  if (jobExists(s, row)) emptyMailbox(s, row, mailbox);
  if (alias !== false) freeName(s, base, alias);
  const admission = startAdmission(base);
  // The messages were accepted, so a backlog cap must not lose them.
  admission.ignoresCaps = true;
  admitRuns(s, admission, waitingKey(base, false), run);
  writeFields(s, nextRow, ["first_payload", payload, "inherited", mark, "steps", ONLY_MESSAGES]);
  writeMailbox(s, nextRow, mailbox);
  return "passed_on";
}
