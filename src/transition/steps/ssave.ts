/**
 * `SSAVE`: writes to a job's journal under its fencing token, and resets its crash count.
 *
 * It records finished work, so it deletes before writing and works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSsave } from "../check/steps/ssave.generated.ts";
import { endOfChanges } from "../logic/steps/change-syntax.ts";
import { counterIn, createJournal, hasStarted, STARTED } from "../logic/steps/journal.ts";
import type { Server, TransitionReply } from "../server.ts";
import { writePairs } from "../store/bulk.ts";
import { hasOtherOwner, isCurrent } from "../store/holder.ts";
import { countOf } from "../store/job.ts";
import { stepsKey } from "../store/keys.ts";

/** Positions in the job's fields. */
const ATTEMPTS = 0;
const STATE = 1;
const STEPS = 2;
const CANCEL = 3;
const STALLED = 4;
const DEFERRED = 5;
const OWNER = 6;

/** The position of the first change in the arguments. */
const CHANGES_AT = 3;

/** @cold */
function deleteField(s: Server, journal: Bytes, field: Bytes): void {
  const message = field.slice(0, 2) === "m:" ? s.call("HGET", journal, field) : false;
  s.call("HDEL", journal, field);
  if (message === false) return;
  s.call("HINCRBY", journal, "buffered", -1);
  s.call("HINCRBY", journal, "buffered_bytes", 0 - message.length);
}

/**
 * Keys: row, base. Arguments: id, token, write number, changes, optional worker. Returns the time and the cancellation
 * reason.
 */
export function ssave(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSsave(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const row = keys[0];
  const journal = stepsKey(row);
  const fields = call("HMGET", row, "attempts", "state", "steps", "cancel", "stalled", "deferred", "owner");
  if (fields[ATTEMPTS] === false) return s.error("EMQSTALE job gone");
  if (!isCurrent(fields[ATTEMPTS], args[1])) return s.error("EMQSTALE step token mismatch");
  if (fields[STATE] !== "active") return s.error("EMQSTATE job is not active");
  const stop = endOfChanges(args, CHANGES_AT);
  if (stop < args.length && hasOtherOwner(fields[OWNER], args[stop + 1]))
    return s.error("EMQSTALE step token mismatch");
  const reply: TransitionReply[] = [s.now(), fields[CANCEL]];
  // A write that timed out can arrive after its successors.
  if (fields[STEPS] === false) createJournal(s, row);
  else if (counterIn(s, call("HGET", journal, "writes")) >= s.num(args[2])) return reply;
  // Crashes become interruptions, which leaves the number of failures unchanged.
  if (call("HDEL", row, "stalled") === 1) {
    call("HSET", row, "deferred", countOf(s, fields[DEFERRED]) + countOf(s, fields[STALLED]));
  }
  if (!hasStarted(fields[STEPS])) call("HSET", row, "steps", STARTED, "suspended", "1");
  const pairs: Bytes[] = ["writes", args[2]];
  for (let at = CHANGES_AT; at < stop; at += 2) {
    if (args[at + 1] === "") deleteField(s, journal, args[at]);
    else {
      pairs[pairs.length] = args[at];
      pairs[pairs.length] = args[at + 1];
    }
  }
  writePairs(s, journal, pairs);
  return reply;
}
