/**
 * `DELAY`: delays an active job without using an attempt.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { JOB_GONE_ERROR } from "../../protocol/shared-values.ts";
import { dueIn } from "../bound.ts";
import { checkDelay } from "../check/job/delay.generated.ts";
import { defer } from "../logic/retry/requeue.ts";
import { DELAY_ARG, DELAY_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isJobId, NO_JOB_ID } from "../store/jobs/job.ts";
import { judge, readJobFields } from "../store/states/acknowledgement.ts";
import { beginChange, endChange } from "../store/states/change.ts";

/** Keys: row, active, schedule, base. Arguments: id, token, in or at, ms. Returns 1. */
export function delay(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkDelay(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[DELAY_ARG.id];
  const base = keys[DELAY_KEY.base];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const jobFields = readJobFields(s, keys[DELAY_KEY.row]);
  const verdict = judge(jobFields, args[DELAY_ARG.token], JOB_GONE_ERROR, "EMQSTALE delay token mismatch");
  if (verdict !== "") return s.error(verdict);
  const ms = s.num(args[DELAY_ARG.ms]);
  const change = beginChange(s, base);
  defer(s, change, id, jobFields, args[DELAY_ARG.mode] === "in" ? dueIn(s, ms) : ms);
  endChange(s, change);
  return 1;
}
