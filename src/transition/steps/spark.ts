/**
 * `SPARK`: suspends an active job at its steps, unless something happened since its worker last looked.
 *
 * The job is `scheduled`, uses no attempt and keeps its ordered lane.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSpark } from "../check/steps/spark.generated.ts";
import { hasCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { defer } from "../logic/retry/requeue.ts";
import { counterIn, hasStarted } from "../logic/steps/journal.ts";
import type { Server, TransitionReply } from "../server.ts";
import { nestedChange } from "../store/change.ts";
import { findAudience } from "../store/events.ts";
import { endLease, JOB_CANCEL, JOB_DEFERRED, JOB_LANE, judge, readHolder } from "../store/holder.ts";
import { countOf } from "../store/job.ts";
import { jobKey, scheduleKey, stepsKey } from "../store/keys.ts";
import { holdLane } from "../store/lanes/lane-hold.ts";
import { PARKED_AT } from "../store/name-release.ts";
import { readPlace } from "../store/ready.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable, wakeIfFirstDue } from "../store/wake.ts";

/** Positions in the journal's fields. */
const VERSION = 0;
const CANCELLED = 1;

/**
 * Schedules a job that waits for children. It holds its ordered lane in a way that lets them pass.
 *
 * @cold
 */
function deferHolder(s: Server, base: Bytes, id: Bytes, holder: (Bytes | false)[], group: Bytes, due: number): void {
  s.call("ZCARD", scheduleKey(base));
  readPlace(s, base, group);
  endLease(s, base, id, holder);
  s.call("HSET", jobKey(base, id), "state", "scheduled", "deferred", countOf(s, holder[JOB_DEFERRED]) + 1);
  s.call("ZADD", scheduleKey(base), due, id);
  holdLane(s, base, id, group);
}

/** Keys: row, base. Arguments: id, token, version, due, children, messages. Returns 1 suspended, 0 look again. */
export function spark(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSpark(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const row = keys[0];
  const base = keys[1];
  const id = args[0];
  const holder = readHolder(s, row);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE step token mismatch");
  if (verdict !== "") return s.error(verdict);
  if (!hasStarted(call("HGET", row, "steps"))) return s.error("EMQSTATE job has no steps");
  const journal = call("HMGET", stepsKey(row), "version", "cancelled");
  if (counterIn(s, journal[VERSION]) !== s.num(args[2])) return 0;
  if (holder[JOB_CANCEL] !== false && journal[CANCELLED] === false) return 0;
  const open = isOpen(s, base);
  const group = holder[JOB_LANE];
  const frees = group !== false || hasCeiling(s, base);
  const due = s.num(args[3]);
  if (group !== false && args[4] === "1") deferHolder(s, base, id, holder, group, due);
  else defer(s, nestedChange(base, findAudience(s, base)), id, holder, due);
  call("HSET", row, "steps", args[1]);
  if (args[5] === "") call("HDEL", stepsKey(row), "awaits");
  else call("HSET", stepsKey(row), "awaits", args[5]);
  if (frees) wakeIfClaimable(s, base, open);
  if (due < PARKED_AT) wakeIfFirstDue(s, base, id);
  return 1;
}
