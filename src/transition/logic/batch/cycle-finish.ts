/** The `done`, `fail` and `keep` steps of `CYCLE`. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import {
  activeKey,
  completedKey,
  deduplicationKey,
  dependenciesKey,
  failedKey,
  jobKey,
  logsKey,
  metaKey,
  metricsKey,
  metricsPointsKey,
  queueKey,
} from "../../store/keys.ts";
import { aliasesOf } from "../../store/name-release.ts";
import { addAtScore, removeMembers } from "../bulk.ts";
import { EVENT_RESULT_BYTES_MAX } from "../event/event.ts";
import { completeOne } from "../finish/complete-run.ts";
import { tally } from "../finish/counters.ts";
import { JOB_OWNER, JOB_PARENT, JOB_TOKEN } from "../finish/job-fields.ts";
import { ALL, defaultPolicy, dropOldest, type Leavers } from "../finish/retention.ts";
import { readHolder } from "../finish/settle.ts";
import { kill } from "../retry/requeue.ts";
import { countOf, isJobId } from "../row.ts";
import {
  allowWrites,
  type Batch,
  logChange,
  orEmpty,
  ownerFault,
  publishByRef,
  publishChange,
  refOf,
  resolveRef,
  wholeOr,
} from "./batch.ts";
import { reportAndResume } from "./dependencies.ts";
import { fileFinished, startOrDelay } from "./move-job.ts";
import { cycleWidth } from "./step-syntax.ts";

const EVICT_MAX = 1000;

/** Consecutive jobs that end under one `keep` step. Their set updates and counters are written together. */
export interface Finishing {
  /** The retention count, the finish time cutoff for deletion, and the maximum number of deletions. */
  readonly count: number;
  readonly cutoff: number;
  readonly limit: number;
  readonly time: Bytes;
  plain: Bytes[];
  completed: number;
  failed: number;
}

export function startFinishing(time: Bytes, count: number, cutoff: number, limit: number): Finishing {
  return { count, cutoff, limit, time, plain: [], completed: 0, failed: 0 };
}

function filePlain(s: Server, batch: Batch, run: Finishing): void {
  if (run.plain.length === 0) return;
  if (run.count > 0) addAtScore(s, completedKey(batch.base), batch.now, run.plain);
  removeMembers(s, activeKey(batch.base), run.plain);
  tally(s, batch.base, "completed", run.plain.length);
  run.plain = [];
}

/** Finishes a job that failed, or has a lane, a deduplication ID, relatives or a waiting caller. */
function finishLinked(s: Server, batch: Batch, run: Finishing, id: Bytes, isDone: boolean, value: Bytes): void {
  const base = batch.base;
  const row = jobKey(base, id);
  const holder = readHolder(s, row);
  const next = s.call("HGET", row, "next");
  const policy = defaultPolicy();
  policy.doneCount = run.count === 0 ? 0 : ALL;
  policy.deadCount = policy.doneCount;
  reportAndResume(s, batch, id, isDone ? "done" : "failed", value);
  if (!isDone && run.count === 0) reportAndResume(s, batch, id, "removed", "");
  // History records the worker instead of the token. The parents were already notified.
  holder[JOB_OWNER] = orEmpty(s.call("HGET", row, "worker"));
  holder[JOB_PARENT] = false;
  if (isDone) completeOne(s, base, id, orEmpty(holder[JOB_TOKEN]), holder, value, policy);
  else kill(s, base, id, holder, value, policy);
  if (run.count > 0) fileFinished(s, base, id, isDone ? "completed" : "dead", batch.now);
  if (next !== false && s.call("HGET", jobKey(base, next), "state") === "scheduled") {
    logChange(batch, "added", refOf(s, base, next), "", orEmpty(s.call("HGET", jobKey(base, next), "name")));
    // The successor counts as added now: it uses up a number and has no previous state.
    s.call("HINCRBY", metaKey(base), "serial", 1);
    s.call("HDEL", jobKey(base, next), "state");
    startOrDelay(s, batch, next, "back");
  }
}

/** @cold */
function publishCompleted(s: Server, batch: Batch, id: Bytes, ref: Bytes, result: Bytes): void {
  const attempts = orEmpty(s.call("HGET", jobKey(batch.base, id), "attempts"));
  const isLarge = result.length > EVENT_RESULT_BYTES_MAX;
  const shown = isLarge ? s.text(result.length) : result;
  publishByRef(s, batch, "completed", id, ref, [
    "attempts",
    attempts,
    isLarge ? "resultBytes" : "result",
    batch.audience > 1 ? shown : "",
  ]);
}

/** Whether every `done` step names its job by ID and none has children. That saves two reads per job. */
export function areChildless(s: Server, base: Bytes, args: Bytes[], from: number): boolean {
  const keys: Bytes[] = [];
  let at = from;
  while (at < args.length) {
    if (args[at] === "done") {
      if (args[at + 1].length !== 14 || !isJobId(args[at + 1])) return false;
      keys[keys.length] = dependenciesKey(jobKey(base, args[at + 1]));
    }
    at += cycleWidth(args[at]);
  }
  return keys.length > 0 && s.call("EXISTS", ...keys) === 0;
}

/** Positions in the fields that {@link finishAnyDone} reads. */
const ANY_STATE = 0;
const ANY_OWNER = 1;
const ANY_ALIAS = 2;

/**
 * Completes a job that {@link finishDone} cannot.
 *
 * @cold
 */
function finishAnyDone(s: Server, batch: Batch, run: Finishing, args: Bytes[], at: number): Bytes {
  filePlain(s, batch, run);
  const id = resolveRef(s, batch.base, args[at + 1]);
  if (id === "") return "gone";
  const row = jobKey(batch.base, id);
  const fields = s.call("HMGET", row, "state", "owner", "alias");
  if (fields[ANY_STATE] === false) return "gone";
  const open = s.call("GET", dependenciesKey(row));
  if (open !== false && open !== "0")
    return wholeOr(s, open, 0) > s.call("HLEN", failedKey(row)) ? "children" : "failed_child";
  const fault = ownerFault(fields[ANY_STATE], fields[ANY_OWNER], args[at + 2]);
  if (fault !== "") return fault;
  const ref = fields[ANY_ALIAS] === false ? id : fields[ANY_ALIAS];
  allowWrites(s, batch.base);
  logChange(batch, "completed", ref, "active", args[at + 3]);
  if (batch.audience > 0) publishCompleted(s, batch, id, ref, args[at + 3]);
  run.completed += 1;
  finishLinked(s, batch, run, id, true, args[at + 3]);
  return "ok";
}

/** Positions in the fields that {@link finishDone} reads. */
const DONE_STATE = 0;
const DONE_OWNER = 1;
const DONE_GROUP = 2;
const DONE_DEDUP = 3;
const DONE_WAIT = 4;
const DONE_PARENT = 5;
const DONE_ALIAS = 6;

/** `done`: reference, token, result. Returns `ok` or the failed condition. */
export function finishDone(
  s: Server,
  batch: Batch,
  run: Finishing,
  args: Bytes[],
  at: number,
  childless: boolean,
): Bytes {
  if (!childless) return finishAnyDone(s, batch, run, args, at);
  const call = s.call;
  const base = batch.base;
  const id = args[at + 1];
  const result = args[at + 3];
  const row = jobKey(base, id);
  const fields = call("HMGET", row, "state", "owner", "group", "dedup", "wait", "parent", "alias");
  const ref = fields[DONE_ALIAS];
  const isPlain =
    fields[DONE_GROUP] === false &&
    fields[DONE_DEDUP] === "" &&
    fields[DONE_WAIT] === false &&
    fields[DONE_PARENT] === false;
  if (ref === false || !isPlain || fields[DONE_STATE] !== "active" || fields[DONE_OWNER] !== args[at + 2])
    return finishAnyDone(s, batch, run, args, at);
  logChange(batch, "completed", ref, "active", result);
  if (batch.audience > 0) publishCompleted(s, batch, id, ref, result);
  run.completed += 1;
  run.plain[run.plain.length] = id;
  if (run.count === 0) call("DEL", row, logsKey(row), deduplicationKey(base, ref));
  else {
    if (run.plain.length === 1) call("ZCARD", completedKey(base));
    call("HDEL", row, "owner");
    call("HSET", row, "state", "completed", "finished_at", run.time, "result", result);
  }
  return "ok";
}

/** Positions in the fields that {@link finishFailed} reads. */
const FAILED_STATE = 0;
const FAILED_OWNER = 1;
const FAILED_ATTEMPTS = 2;
const FAILED_STALLED = 3;
const FAILED_DEFERRED = 4;

/** `fail`: reference, token, error, stack traces, allowed attempts. Returns `ok` or the failed condition. @cold */
export function finishFailed(s: Server, batch: Batch, run: Finishing, args: Bytes[], at: number): Bytes {
  const error = args[at + 3];
  filePlain(s, batch, run);
  const id = resolveRef(s, batch.base, args[at + 1]);
  if (id === "") return "gone";
  const ref = refOf(s, batch.base, id);
  const row = jobKey(batch.base, id);
  const fields = s.call("HMGET", row, "state", "owner", "attempts", "stalled", "deferred");
  const fault =
    fields[FAILED_STATE] === false ? "gone" : ownerFault(fields[FAILED_STATE], fields[FAILED_OWNER], args[at + 2]);
  if (fault !== "") return fault;
  const failures =
    countOf(s, fields[FAILED_ATTEMPTS]) - countOf(s, fields[FAILED_STALLED]) - countOf(s, fields[FAILED_DEFERRED]);
  allowWrites(s, batch.base);
  logChange(batch, "dead", ref, "active", error);
  if (failures >= s.num(args[at + 5])) logChange(batch, "exhausted", ref, "", s.text(failures));
  publishChange(s, batch, "failed", id, ["attempts", orEmpty(fields[FAILED_ATTEMPTS]), "error", error]);
  publishChange(s, batch, "dead", id, ["error", error]);
  s.call("HDEL", row, "doomed");
  if (args[at + 4] !== "") s.call("HSET", row, "stacktrace", args[at + 4]);
  finishLinked(s, batch, run, id, false, error);
  run.failed += 1;
  return "ok";
}

/** @cold */
function evictFinished(s: Server, batch: Batch, run: Finishing, state: Bytes, added: number): void {
  const base = batch.base;
  const key = queueKey(base, state);
  const size = s.call("ZCARD", key);
  const most = Math.min(size, Math.min(EVICT_MAX, Math.min(run.limit, EVICT_MAX) * added));
  let count = Math.max(0, Math.min(size - run.count, EVICT_MAX));
  while (run.cutoff > 0 && count < most) {
    const oldest = s.call("ZRANGE", key, count, count);
    if (wholeOr(s, s.call("HGET", jobKey(base, oldest[0]), "finished_at"), 0) > run.cutoff) break;
    count += 1;
  }
  if (count === 0) return;
  const ids = s.call("ZRANGE", key, 0, count - 1);
  if (state === "dead") for (const id of ids) reportAndResume(s, batch, id, "removed", "");
  const leavers: Leavers = { ids, aliases: aliasesOf(s, base, ids) };
  dropOldest(s, base, state, leavers);
}

/** Positions in the fields that {@link sampleMinutes} reads. */
const SAMPLED_AT = 0;
const SAMPLED_BEFORE = 1;

/** Counts jobs, and closes one data point for each minute that has passed. @cold */
function sampleMinutes(s: Server, batch: Batch, which: Bytes, added: number, points: number): void {
  const call = s.call;
  const key = metricsKey(batch.base, which);
  const before = call("HINCRBY", key, "sampled", added) - added;
  const last = call("HMGET", key, "sampled_at", "sampled_before");
  const minutes = Math.min(
    points,
    Math.floor(batch.now / 60000) - Math.floor(wholeOr(s, last[SAMPLED_AT], batch.now) / 60000),
  );
  if (last[SAMPLED_AT] !== false && minutes <= 0) return;
  for (let i = 0; i < minutes; i += 1)
    call("LPUSH", metricsPointsKey(batch.base, which), i === 0 ? before - wholeOr(s, last[SAMPLED_BEFORE], 0) : 0);
  call("LTRIM", metricsPointsKey(batch.base, which), 0, points - 1);
  call("HSET", key, "sampled_at", batch.now, "sampled_before", before);
}

/** Returns how many jobs the run finished. */
export function endFinishing(s: Server, batch: Batch, run: Finishing, points: number): number {
  filePlain(s, batch, run);
  const evicts = run.count > 0 && (run.count < ALL || run.cutoff > 0);
  if (evicts && run.completed > 0) evictFinished(s, batch, run, "completed", run.completed);
  if (evicts && run.failed > 0) evictFinished(s, batch, run, "dead", run.failed);
  if (points > 0 && run.completed > 0) sampleMinutes(s, batch, "completed", run.completed, points);
  if (points > 0 && run.failed > 0) sampleMinutes(s, batch, "failed", run.failed, points);
  return run.completed + run.failed;
}
