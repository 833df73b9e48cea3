/**
 * `PARK`: suspends an active parent until its children finish. Uses no concurrency slot or attempt.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { dueIn } from "../bound.ts";
import { checkPark } from "../check/flow/park.generated.ts";
import { deadPolicy } from "../logic/finish/retention.ts";
import { hasCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { kill } from "../logic/retry/requeue.ts";
import type { Server, TransitionReply } from "../server.ts";
import { nestedChange } from "../store/change.ts";
import { findAudience } from "../store/events.ts";
import { FAILED_CHILD, FAILED_ERROR, firstChildFailure, openChildCount } from "../store/flows/children.ts";
import { endLease, JOB_DEFERRED, JOB_LANE, judge, readHolder } from "../store/holder.ts";
import { countOf } from "../store/job.ts";
import { awaitingKey, jobKey, scheduleKey } from "../store/keys.ts";
import { holdLane } from "../store/lanes/lane-hold.ts";
import { readPlace } from "../store/ready.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable, wakeIfFirstDue } from "../store/wake.ts";

/** Suspends the parent for up to `timeout` ms; 0 for no limit. */
function waitForChildren(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[], timeout: number): void {
  const call = s.call;
  const row = jobKey(base, id);
  call("ZCARD", awaitingKey(base));
  call("ZCARD", scheduleKey(base));
  readPlace(s, base, holder[JOB_LANE]);
  endLease(s, base, id, holder);
  call("HSET", row, "state", "awaiting_children", "deferred", countOf(s, holder[JOB_DEFERRED]) + 1);
  call("ZADD", awaitingKey(base), s.now(), id);
  if (timeout === 0) {
    call("HDEL", row, "wait_until");
  } else {
    call("HSET", row, "wait_until", dueIn(s, timeout));
    call("ZADD", scheduleKey(base), dueIn(s, timeout), id);
  }
}

/**
 * Keys: active, row, base. Arguments: id, token, timeout_ms, optionally dead_n, dead_ms, result_ms and `hold`. Returns
 * 1 parked, 0 nothing to wait for, or `dead`.
 */
export function park(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPark(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const id = args[0];
  const row = keys[1];
  const base = keys[2];
  const holder = readHolder(s, row);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE park token mismatch");
  if (verdict !== "") return s.error(verdict);
  const open = isOpen(s, base);
  const frees = holder[JOB_LANE] !== false || hasCeiling(s, base);
  const failure = firstChildFailure(s, row);
  if (failure.length > 0) {
    const policy = deadPolicy(s, args, 3);
    kill(s, nestedChange(base, findAudience(s, base)), id, holder, failure[FAILED_ERROR], policy);
    if (policy.deadCount > 0) call("HSET", row, "failed_child", failure[FAILED_CHILD]);
    if (frees) wakeIfClaimable(s, base, open);
    return "dead";
  }
  const left = openChildCount(s, row);
  // The flag applies to one wait, even if all children have finished.
  if (call("HDEL", row, "eager") === 1 || left === 0) {
    // An earlier timeout does not carry over to the next wait.
    call("HDEL", row, "wait_until");
    return 0;
  }
  waitForChildren(s, base, id, holder, s.num(args[2]));
  if (args.length > 6) {
    const group = holder[JOB_LANE];
    call("HSET", row, "suspended", "1");
    if (group !== false) holdLane(s, base, id, group);
  }
  if (frees) wakeIfClaimable(s, base, open);
  wakeIfFirstDue(s, base, id);
  return 1;
}
