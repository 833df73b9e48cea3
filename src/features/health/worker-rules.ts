/** Finds missing workers, missing handlers and handlers that hang. */

import { spanText } from "../../core/support/duration-text.ts";
import { quote } from "../../protocol/quote.ts";
import {
  cronKey,
  laneKey,
  lineChecksKey,
  metricsMinutesKey,
  repeatsKey,
  restKey,
  ringKey,
} from "../../transition/store/keys.ts";
import { isNameHandled } from "../admin/worker-registry.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import { readOldestReadyTime, readReadyTime } from "../command/ready-time.ts";
import { LONG_RUN_MS, LONG_RUNS_MAX } from "../command/turn-call.ts";
import { countRunnable } from "../lane/runnable-count.ts";
import { type JobSummary, readCandidate } from "../search/job-summary.ts";
import { readPausedLanes } from "./overdue-jobs.ts";
import {
  ageMsOf,
  commandText,
  countCompleted,
  counted,
  type Finding,
  GRACE_MS,
  HOUR_MS,
  lastMinutes,
  MINUTE_MS,
  namesText,
  type QueueCheck,
  readEntries,
  readStatsByName,
} from "./queue-check.ts";

/** How many of the next lanes and pending jobs are examined, and how many scheduled jobs and long runs. */
const NEXT_MAX = 10;
const JOBS_MAX = 100;

/** How many due jobs of paused lanes are skipped. Beyond that, `countRunnable` asks for a worker too. */
const PAUSED_MAX = 500;

/** A worker returns a job without a handler within this time. */
const HANDOVER_MS = 1000;

/** Just over a week, so that it includes the last run of a weekly job. */
const USUAL_PERIOD_MS = 180 * HOUR_MS;

/** Work could start, and no worker has been there for it. Paused workers were paused on purpose. */
export async function findNoWorker(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, now } = check;
  if (check.isPaused || check.liveWorkers.length > 0) return [];
  const graceMs = Math.min(GRACE_MS, check.maxWaitMs);
  const waitMs = now - (await readDueSince(check));
  if (waitMs <= graceMs || (await hadWorker(check, graceMs))) return [];
  // The count that autoscalers use, which leaves out paused and limited lanes.
  if ((await countRunnable(engine, keys.queue)) === 0) return [];
  const action = "Start one, or ignore no_worker if your workers start on a schedule.";
  const hint = check.isStopped
    ? "No application has the folder open. If it keeps restarting, read its log."
    : "If one is running, read its log: the server may be read-only.";
  const message = `No worker is running, and work has been due for ${spanText(waitMs)}. ${action} ${hint}`;
  return [{ message, explains: ({ state }) => state !== "dead" }];
}

async function readDueSince(check: QueueCheck): Promise<number> {
  const { engine, keys, now } = check;
  const { base } = keys;
  const timed = [keys.active, cronKey(base), repeatsKey(base), restKey(base), lineChecksKey(base)];
  if ((await engine.command(["EXISTS", keys.pending, keys.schedule, ringKey(base), ...timed])) === 0) return now;
  const [ring, limitedUntil, pendingSince = now, ...due] = await Promise.all([
    engine.command(["LRANGE", ringKey(base), "0", String(NEXT_MAX - 1)]),
    engine.command(["ZSCORE", restKey(base), ""]),
    readOldestReadyTime(engine, keys, keys.pending),
    readFirstDueJob(check),
    ...timed.map((key) => readEntries(check, { key, count: 1 }, ["(0", now])),
  ]);
  const inLanes = await readEach(listOf(ring), async (lane) => {
    const [next] = await readEntries(check, { key: laneKey(base, bytesReply(lane)), count: 1 });
    return (next && (await readReadyTime(engine, keys, next.member)))?.readyAt ?? now;
  });
  return Math.max(Number(limitedUntil), Math.min(pendingSince, ...inLanes, ...due.flat().map(({ score }) => score)));
}

/** A pause takes a lane off the ring, but its delayed jobs stay scheduled until a worker promotes them. */
async function readFirstDueJob(check: QueueCheck): Promise<{ score: number }[]> {
  const { engine, keys, now } = check;
  const due = await readEntries(check, { key: keys.schedule, count: PAUSED_MAX + 1 }, ["(0", now]);
  const paused = new Set<unknown>(due.length === 0 ? [] : await readPausedLanes(check));
  if (paused.size === 0) return due.slice(0, 1);
  const lanes = await readEach(due, ({ member }) => engine.command(["HGET", keys.row(member), "group"]));
  return due.filter((_, at) => at === PAUSED_MAX || !paused.has(lanes[at])).slice(0, 1);
}

/** A worker that has closed is not listed, nor is one of another client. Statistics, leases and completions remain. */
async function hadWorker(check: QueueCheck, lastMs: number): Promise<boolean> {
  const { engine, keys, now } = check;
  const reports = lastMinutes(check, lastMs).map((minute) => metricsMinutesKey(keys.base, `m${minute}`));
  const signs = await Promise.all([
    engine.command(["EXISTS", ...reports]),
    check.isStopped ? 0 : engine.command(["ZCOUNT", keys.active, String(now - lastMs), "+inf"]),
    countCompleted(check, lastMs),
  ]);
  return check.workerSeenAt > now - lastMs || signs.some((count) => count !== 0);
}

/**
 * A worker delays a job for which it has no handler by up to 30 s, so such jobs are among the next in their set. A
 * scheduled job that no worker has seen yet does not count, because its handler may be deployed by then.
 */
export async function findNoHandler(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, now, liveWorkers } = check;
  if (check.isPaused || liveWorkers.length === 0 || liveWorkers.some(({ names }) => names === undefined)) return [];
  const graceMs = Math.min(GRACE_MS, check.maxWaitMs);
  const next = await Promise.all([
    readEntries(check, { key: keys.pending, count: NEXT_MAX }),
    // A delay that begins during this check ends more than 30 s after `now`.
    readEntries(check, { key: keys.schedule, count: JOBS_MAX }, ["-inf", now + MINUTE_MS]),
    readLaneHeads(check),
    // For a moment, the worker holds the job.
    readEntries(check, { key: keys.active, count: 1 }, ["+inf", now, "REV"]),
  ]);
  const old = next.flat().filter(({ member }) => ageMsOf(check, member) > graceMs);
  const isUnhandled = ({ name, state }: JobSummary) => state !== "dead" && !isNameHandled(liveWorkers, name);
  const waiting = (await readEach(old, ({ member }) => readCandidate(engine, keys, member)))
    .flatMap((found) => found?.job ?? [])
    .filter((job) => isUnhandled(job) && (job.state === "pending" || job.attempts > 0))
    // A job that stays active has a handler, in a worker that is closing or not listed.
    .filter(({ state, startedAt = 0 }) => state !== "active" || now - startedAt < HANDOVER_MS);
  if (waiting.length === 0) return [];
  // If a name has just been running, its workers may only be restarting.
  const recent = await readStatsByName(check, graceMs);
  const jobs = waiting.filter(({ name }) => !recent.has(name));
  const [job] = jobs;
  if (job === undefined) return [];
  const cancel = commandText(check, "search", "--name", job.name, "--cancel");
  const cause = `No worker handles jobs named ${namesText(jobs.map(({ name }) => name))}, such as ${job.id}.`;
  return [
    { message: `${cause} Deploy the handler, or cancel them with ${cancel}.`, jobId: job.id, explains: isUnhandled },
  ];
}

/** Skips a long ring, of which any sample would change with every claim. */
async function readLaneHeads(check: QueueCheck): Promise<{ member: string }[]> {
  const { base } = check.keys;
  const ring = listOf(await check.engine.command(["LRANGE", ringKey(base), "0", String(JOBS_MAX)]));
  if (ring.length > JOBS_MAX) return [];
  return (
    await readEach(ring, (lane) => readEntries(check, { key: laneKey(base, bytesReply(lane)), count: 1 }))
  ).flat();
}

/** Only its worker knows that a run has no timeout and is past `warnAfter`, so the heartbeat reports it. */
export async function findLongRuns(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, liveWorkers } = check;
  const reported = liveWorkers.flatMap(({ longRuns = [] }) => longRuns).filter(({ ms }) => ms >= LONG_RUN_MS);
  if (reported.length === 0) return [];
  const stats = await readStatsByName(check, USUAL_PERIOD_MS);
  const read = await readEach(reported.sort((a, b) => b.ms - a.ms).slice(0, JOBS_MAX), async ({ id, ms }) => {
    const job = (await readCandidate(engine, keys, id))?.job;
    if (job?.state !== "active") return [];
    // The times include failed and cancelled runs, and ending one hung job must not make the others look usual.
    const { run, completed = 0, failed = 0 } = stats.get(job.name) ?? {};
    const usualMs = completed > failed ? run?.[failed > 0 ? "p50Ms" : "p99Ms"] : undefined;
    return ms < 2 * (usualMs ?? 0) ? [] : [{ ...job, ms }];
  });
  const runs = read.flat();
  const [first] = runs;
  if (first === undefined) return [];
  const others = runs.length > 1 ? `, the longest of ${counted(runs.length, "such job")}` : "";
  const cause = `Job ${first.id} (${quote(first.name)}) has run for ${spanText(first.ms)} without a timeout${others}.`;
  const restart = `restart its worker, ${quote(first.worker)}, or run ${commandText(check, "cancel", first.id)}`;
  const message = `${cause} If it hangs, ${restart}. If this is normal, give such jobs a timeout or report progress.`;
  const fillsWorkers = liveWorkers.every(
    ({ concurrency, longRuns = [] }) => longRuns.length >= Math.min(concurrency, LONG_RUNS_MAX),
  );
  const fillsQueue = reported.length >= (Number(await engine.command(["HGET", keys.meta, "concurrency"])) || Infinity);
  const explains = ({ state, lane }: JobSummary) =>
    state !== "dead" && (fillsWorkers || fillsQueue || (lane !== undefined && runs.some((run) => run.lane === lane)));
  return [{ message, jobId: first.id, explains }];
}
