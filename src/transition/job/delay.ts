/**
 * `DELAY`: delays an active job without using an attempt.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { dueIn } from "../bound.ts";
import { checkDelay } from "../check/job/delay.generated.ts";
import { defer } from "../logic/retry/requeue.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isJobId, NO_JOB_ID } from "../store/jobs/job.ts";
import { judge, readJobFields } from "../store/states/acknowledgement.ts";
import { beginChange, endChange } from "../store/states/change.ts";

/** Keys: row, active, schedule, base. Arguments: id, token, in or at, ms. Returns 1. */
export function delay(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkDelay(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  const base = keys[3];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const jobFields = readJobFields(s, keys[0]);
  const verdict = judge(jobFields, args[1], "EMQSTALE job gone", "EMQSTALE delay token mismatch");
  if (verdict !== "") return s.error(verdict);
  const ms = s.num(args[3]);
  const change = beginChange(s, base);
  defer(s, change, id, jobFields, args[2] === "in" ? dueIn(s, ms) : ms);
  endChange(s, change);
  return 1;
}
