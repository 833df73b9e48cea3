/**
 * `DELAY`: delays an active job without using an attempt.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkDelay } from "../check/job/delay.generated.ts";
import { dueIn } from "../logic/bound.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable, pushIfHead } from "../logic/claim/wake.ts";
import { findAudience } from "../logic/event/event.ts";
import { JOB_LANE } from "../logic/finish/job-fields.ts";
import { judge, readHolder } from "../logic/finish/settle.ts";
import { hasCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { defer } from "../logic/retry/requeue.ts";
import { isJobId, NO_JOB_ID } from "../logic/row.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row, active, schedule, base. Arguments: id, token, in or at, ms. Returns 1. */
export function delay(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkDelay(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  const base = keys[3];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  const holder = readHolder(s, keys[0]);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE delay token mismatch");
  if (verdict !== "") return s.error(verdict);
  const open = isOpen(s, base);
  const frees = holder[JOB_LANE] !== false || hasCeiling(s, base);
  const ms = s.num(args[3]);
  defer(s, base, id, holder, args[2] === "in" ? dueIn(s, ms) : ms, findAudience(s, base));
  if (frees) pushIfClaimable(s, base, open);
  pushIfHead(s, base, id);
  return 1;
}
