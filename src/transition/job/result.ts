/**
 * `RESULT`: returns a job's outcome, or marks an unfinished job so that its outcome is stored for the caller.
 *
 * The deadline only increases, so callers need no coordination. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkResult } from "../check/job/result.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { addWaiter, readOutcome, waitedUntil } from "../store/finished/results.ts";
import { clearField, orEmpty, readFields, writeField } from "../store/jobs/job.ts";

/** Positions of the job's fields, as they are read below. */
const STATE = 0;
const WAIT = 1;
const RESULT = 2;
const LAST_ERROR = 3;
const WAITERS = 4;

/**
 * Keys: row, base. Arguments: id, wait_ms and optionally `join`. Returns the state and the outcome, empty where there
 * is none.
 */
export function result(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkResult(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[0], ["state", "wait", "result", "last_error", "waiters"]);
  const state = fields[STATE];
  if (state === false) {
    return ["absent", orEmpty(readOutcome(s, keys[0]))];
  }
  if (state === "completed") return [state, fields[RESULT] === false ? "c" : `r${fields[RESULT]}`];
  if (state === "dead") return [state, `k${orEmpty(fields[LAST_ERROR])}`];
  const ms = s.num(args[1]);
  if (ms > 0) {
    clearField(s, keys[0], "wait");
    if (args.length > 2) addWaiter(s, keys[0], fields[WAIT], fields[WAITERS], ms);
    else writeField(s, keys[0], "wait", waitedUntil(s, fields[WAIT], ms));
  }
  return [state, ""];
}
