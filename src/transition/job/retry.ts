/**
 * `RETRY`: fails an attempt, then schedules a retry or marks the job dead.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRetry } from "../check/job/retry.generated.ts";
import { deadPolicy } from "../logic/finish/retention.ts";
import { keepResultOf, readOptions } from "../logic/options/job-policy.ts";
import { fail } from "../logic/retry/requeue.ts";
import type { Server, TransitionReply } from "../server.ts";
import { beginChange, endChange } from "../store/change.ts";
import { judge, readHolder } from "../store/holder.ts";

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
  const change = beginChange(s, base);
  const policy = deadPolicy(s, args, 5);
  if (args.length < 8) policy.resultMs = keepResultOf(s, readOptions(s, keys[3]));

  const word = fail(s, change, id, holder, s.num(args[2]), s.num(args[3]), args[4], policy);
  endChange(s, change);
  return word;
}
