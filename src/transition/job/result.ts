/**
 * `RESULT`: returns a job's outcome, or marks an unfinished job so that its outcome is stored for the caller.
 *
 * The deadline only increases, so callers need no coordination. Deletes before writing, so that it works at
 * `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkResult } from "../check/job/result.generated.ts";
import { layout } from "../layout.ts";
import { RESULT_ARG, RESULT_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { addWaiter, readOutcome, waitedUntil } from "../store/finished/results.ts";
import { readReport } from "../store/jobs/causes.ts";
import { clearField, orEmpty, readFields, writeField } from "../store/jobs/job.ts";

/** The job's fields. */
const JOB = layout(["state", "wait", "result", "waiters"]);

/**
 * Keys: row, base. Arguments: id, wait_ms and optionally `join`. Returns the state and the outcome, empty where there
 * is none.
 */
export function result(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkResult(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[RESULT_KEY.row], JOB.all);
  const state = fields[JOB.state];
  if (state === false) {
    return ["absent", orEmpty(readOutcome(s, keys[RESULT_KEY.row]))];
  }
  if (state === "completed") return [state, fields[JOB.result] === false ? "c" : `r${fields[JOB.result]}`];
  if (state === "dead") return [state, `k${readReport(s, keys[RESULT_KEY.row])}`];
  const ms = s.num(args[RESULT_ARG.waitMs]);
  if (ms > 0) {
    clearField(s, keys[RESULT_KEY.row], "wait");
    if (args.length > RESULT_ARG.join) addWaiter(s, keys[RESULT_KEY.row], fields[JOB.wait], fields[JOB.waiters], ms);
    else writeField(s, keys[RESULT_KEY.row], "wait", waitedUntil(s, fields[JOB.wait], ms));
  }
  return [state, ""];
}
