/**
 * Requeues a finished job without bypassing its required children, its deduplication ID or its scheduler's overlap
 * rule.
 *
 * Children may be in other queues, so the client decides whether a parent can be retried and retries the children.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { CHILD_OPEN, markFailures } from "../../store/flows/child-index.ts";
import { openIn } from "../../store/flows/children.ts";
import {
  awaitingKey,
  completedKey,
  dependenciesKey,
  failedKey,
  jobKey,
  queueKey,
  resultKey,
  ttlKey,
} from "../../store/keys.ts";
import { placeReady } from "../claim/waiting.ts";
import { followJob, reclaimExclusivity } from "../deduplication/successor.ts";
import { hasStarted } from "../steps/journal.ts";
import {
  FINISHED_ATTEMPTS,
  FINISHED_DEDUP,
  FINISHED_FAILED_CHILD,
  FINISHED_LANE,
  FINISHED_OPTS,
  FINISHED_PRIORITY,
  FINISHED_STATE,
  FINISHED_STEPS,
  readFinished,
  resetFinished,
} from "./revive.ts";

/** Outcomes of a retry. */
const GONE = -1;
const WRONG_STATE = 0;
const RETRIED = 1;
const HAS_CHILDREN = 2;

/**
 * Retries one job. Modes: `leaf` leaves a job with unfinished children alone, `wait` makes it wait for them, `run`
 * queues it at once, and `completed` reruns a retained job. `tails` is shared by the jobs of a call.
 */
export function retryFinished(s: Server, base: Bytes, id: Bytes, mode: Bytes, tails: Record<string, Bytes>): number {
  const call = s.call;
  const row = jobKey(base, id);
  const from = mode === "completed" ? mode : "dead";
  const fields = readFinished(s, row);
  const attempts = fields[FINISHED_ATTEMPTS];
  if (attempts === false || fields[FINISHED_STATE] !== from) {
    call("ZREM", queueKey(base, from), id);
    return attempts === false ? GONE : WRONG_STATE;
  }
  // `bulk` is `leaf`, but skips a cancelled workflow: its clean-up may have undone the steps that it would rely on.
  if (mode === "bulk" && hasStarted(fields[FINISHED_STEPS]) && call("HEXISTS", row, "cancel") === 1) return WRONG_STATE;
  const count = call("GET", dependenciesKey(row));
  const hasOpen = openIn(s, count) > 0;
  if ((mode === "leaf" || mode === "bulk") && hasOpen) return HAS_CHILDREN;
  call("ZCARD", queueKey(base, from));
  resetFinished(s, base, id, fields);
  if (from === "completed") call("ZREM", completedKey(base), id);
  const first = reclaimExclusivity(s, base, id, fields[FINISHED_DEDUP], fields[FINISHED_OPTS]);
  if (hasOpen) markFailures(s, row, CHILD_OPEN);
  // Otherwise `RESULT` could report the previous outcome once the job is gone.
  call("DEL", resultKey(row), failedKey(row));
  call("HDEL", row, "result", "failed_child", "wait_until");
  if (fields[FINISHED_FAILED_CHILD] !== false) call("ZREM", ttlKey(base), id);
  // A handler that has added children waits for them again when it reruns.
  if (first !== "" && (attempts !== "0" || !hasOpen)) followJob(s, base, id, first, tails);
  else if (mode === "wait" && hasOpen) {
    call("HSET", row, "state", "awaiting_children");
    if (attempts !== "0") call("HSET", row, "suspended", "1");
    call("ZADD", awaitingKey(base), s.now(), id);
  } else placeReady(s, base, id, fields[FINISHED_LANE], fields[FINISHED_PRIORITY]);
  return RETRIED;
}
