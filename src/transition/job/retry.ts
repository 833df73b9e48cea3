/**
 * `RETRY`: fails an attempt, then schedules a retry or marks the job dead.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRetry } from "../check/job/retry.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable, pushIfHead } from "../logic/claim/wake.ts";
import { findAudience } from "../logic/event/event.ts";
import { JOB_LANE } from "../logic/finish/job-fields.ts";
import { deadPolicy } from "../logic/finish/retention.ts";
import { judge, readHolder } from "../logic/finish/settle.ts";
import { keepResultOf, readOptions } from "../logic/options/job-policy.ts";
import { hasCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { fail } from "../logic/retry/requeue.ts";
import type { Server, TransitionReply } from "../server.ts";

/**
 * Keys: active, schedule, dead, row, base. Arguments: id, token, delay_ms, max_attempts, error, optionally dead_n,
 * dead_ms and result_ms.
 */
export function retry(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRetry(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  const base = keys[4];
  const holder = readHolder(s, keys[3]);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE retry token mismatch");
  if (verdict !== "") return s.error(verdict);
  const open = isOpen(s, base);
  const frees = holder[JOB_LANE] !== false || hasCeiling(s, base);
  const policy = deadPolicy(s, args, 5);
  if (args.length < 8) policy.resultMs = keepResultOf(s, readOptions(s, keys[3]));
  policy.audience = findAudience(s, base);
  const word = fail(s, base, id, holder, s.num(args[2]), s.num(args[3]), args[4], policy);
  if (frees) pushIfClaimable(s, base, open);
  if (word === "scheduled") pushIfHead(s, base, id);
  return word;
}
