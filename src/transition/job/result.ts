/**
 * `RESULT`: returns a job's outcome, or marks an unfinished job so that its outcome is stored for the caller.
 *
 * The deadline only increases, so callers need no coordination. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkResult } from "../check/job/result.generated.ts";
import { RESULT_ARG, RESULT_KEY } from "../positions.generated.ts";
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
  const fields = readFields(s, keys[RESULT_KEY.row], ["state", "wait", "result", "last_error", "waiters"]);
  const state = fields[STATE];
  if (state === false) {
    return ["absent", orEmpty(readOutcome(s, keys[RESULT_KEY.row]))];
  }
  if (state === "completed") return [state, fields[RESULT] === false ? "c" : `r${fields[RESULT]}`];
  if (state === "dead") return [state, `k${orEmpty(fields[LAST_ERROR])}`];
  const ms = s.num(args[RESULT_ARG.waitMs]);
  if (ms > 0) {
    clearField(s, keys[RESULT_KEY.row], "wait");
    if (args.length > RESULT_ARG.join) addWaiter(s, keys[RESULT_KEY.row], fields[WAIT], fields[WAITERS], ms);
    else writeField(s, keys[RESULT_KEY.row], "wait", waitedUntil(s, fields[WAIT], ms));
  }
  return [state, ""];
}
