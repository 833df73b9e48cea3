/** Finds waits that the user cannot have meant: beyond `maxWait`, or for a rate limit of days. */

import { durationText, spanText } from "../../core/support/duration-text.ts";
import { bytesOf, textOf } from "../../protocol/bytes.ts";
import { quote } from "../../protocol/quote.ts";
import { backoffKey, laneKey, restKey } from "../../transition/store/keys.ts";
import { explainJob } from "../admin/explain.ts";
import type { Reason } from "../admin/explain-reasons.ts";
import { laneHolderSearch } from "../admin/lane-holder.ts";
import { readEach } from "../command/job-place.ts";
import { type LaneCounts, Lanes } from "../command/lane-commands.ts";
import { readHolders } from "../flow/lanes/held-lanes.ts";
import type { AwaitedLimiter } from "../permits/queue-limiters.ts";
import { refusalText } from "../rate-limit/refusal-text.ts";
import { type JobSummary, readCandidate } from "../search/job-summary.ts";
import { overdueJobs } from "./overdue-jobs.ts";
import {
  commandText,
  type Finding,
  GRACE_MS,
  HOUR_MS,
  namesText,
  type QueueCheck,
  readEntries,
} from "./queue-check.ts";

/** A daily quota ends sooner. */
const LONG_RATE_LIMIT_MS = 25 * HOUR_MS;

/** How many rate-limited lanes are examined, and how many overdue jobs. */
const EXAMINED_MAX = 100;

/** A lane's holder is looked for among this many jobs at each end of the schedule. */
const SCHEDULED_MAX = 10_000;

export async function findLongRateLimit(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, now } = check;
  const from = now + LONG_RATE_LIMIT_MS;
  const requested = await readEntries(check, { key: backoffKey(keys.base), count: EXAMINED_MAX }, [from, "+inf"]);
  // A change of the rate ends the wait, but leaves the record of the request.
  const read = await readEach(requested, async ({ member }) => ({
    lane: textOf(member),
    until: Number(await engine.command(["ZSCORE", restKey(keys.base), member])),
  }));
  const limits = read.filter(({ until }) => until >= from);
  const first = limits.find(({ lane }) => lane === "") ?? limits[0];
  if (first === undefined) return [];
  const lanes = limits.map(({ lane }) => lane);
  const what = first.lane === "" ? "the queue" : `the lane${lanes.length > 1 ? "s" : ""} ${namesText(lanes)}`;
  const cause = `A RateLimitError stops ${what} for another ${spanText(first.until - now)}.`;
  const message = `${cause} If that is a mistake, fix the handler's delay and run ${liftText(check, first.lane)}, which also ends a pause.`;
  return [
    { message, explains: ({ state, lane = "" }) => state !== "dead" && (first.lane === "" || lanes.includes(lane)) },
  ];
}

/**
 * Reports the first overdue job that no other problem explains. A lane may stay paused for days, and must not hide a
 * backlog meanwhile, so the search continues after such a job.
 */
export async function findLongWait(check: QueueCheck): Promise<Finding[]> {
  const { engine, keys, maxWaitMs } = check;
  if (maxWaitMs === Infinity) return [];
  const search = laneHolderSearch(engine, keys, SCHEDULED_MAX);
  const holderOf = async (lane: LaneCounts) =>
    (await readHolders(engine, keys.queue, bytesOf(lane.lane)))[0] ?? (await search(lane));
  const paused: Finding[] = [];
  let examined = 0;
  for await (const { id, readyAt } of overdueJobs(check)) {
    if (++examined > EXAMINED_MAX) break;
    // In a backlog that moves, the oldest job has often started or finished by now. It has still waited too long.
    const job = (await readCandidate(engine, keys, id))?.job;
    const [lane] = job?.lane === undefined ? [] : await new Lanes(engine).counts(keys.queue, [job.lane]);
    const wait = { id, readyAt, lane: job?.lane };
    if (lane?.isPaused && !check.isPaused) {
      if (paused.length === 0) paused.push(await describeWait(check, wait, undefined));
      continue;
    }
    if (job !== undefined && check.isExplained(job)) continue;
    const holderId =
      !check.isPaused && lane?.limit === 1 && job?.state === "pending" ? await holderOf(lane) : undefined;
    const holder = holderId === undefined ? undefined : (await readCandidate(engine, keys, holderId))?.job;
    if (holder !== undefined && check.isExplained(holder)) continue;
    const finding = await describeWait(check, wait, holder);
    return [{ ...finding, message: `${finding.message} If this wait is normal, raise maxWait.` }, ...paused];
  }
  return paused;
}

async function describeWait(
  check: QueueCheck,
  { id, readyAt, lane }: { id: string; readyAt: number; lane: string | undefined },
  holder: JobSummary | undefined,
): Promise<Finding> {
  const { now, maxWaitMs } = check;
  const where = lane === undefined ? "" : ` in lane ${quote(lane)}`;
  const wait = `Job ${id} has been ready${where} for ${spanText(now - readyAt)}, over the limit of ${durationText(maxWaitMs)}.`;
  // A lane whose jobs run is only slow.
  if (holder === undefined || holder.state === "active" || holder.id === id)
    return { message: `${wait} ${await causeText(check, id, lane)}`, jobId: id };
  const cause = `Job ${holder.id} (${quote(holder.name)}) holds the lane.`;
  const action = `End the wait that ${commandText(check, "explain", holder.id)} shows, or run ${commandText(check, "cancel", holder.id)}.`;
  return { message: `${wait} ${cause} ${action}`, jobId: holder.id };
}

/** Names the limit of the queue, or of a job name, that a reason is about. */
function limitText(reason: Reason): string | undefined {
  if (reason.kind === "rate") return "The queue is at its rate limit.";
  if (reason.kind === "name-rate") return `The name ${quote(reason.name)} is at its rate limit.`;
  return reason.kind === "queue-full" ? "The queue is at its concurrency limit." : undefined;
}

/** The text of `explain` can quote an error, and names no action. */
async function causeText(check: QueueCheck, id: string, lane: string | undefined): Promise<string> {
  if (check.isPaused) return `The queue is paused. To end the pause, run ${commandText(check, "resume")}.`;
  const { reasons } = await explainJob(check, id, () => Promise.resolve(undefined));
  const limits = `Raise the limit that ${commandText(check, "limits")} shows, or add fewer jobs.`;
  const backoff = async (limited: string) =>
    `A handler has thrown a RateLimitError. ${await refusedText(check, lane)} Once the quota has room, ${liftText(check, limited)} ends the wait.`;
  const pause = reasons.find((reason) => reason.kind === "lane-paused");
  if (pause !== undefined)
    return `The lane is paused. To end the pause, run ${commandText(check, "resume", "--lane", pause.lane)}.`;
  if (reasons.some(({ kind }) => kind === "workers-paused"))
    return `Every worker is paused. Restart one, or find its ID with ${commandText(check, "workers")} and pass it to that command's --resume.`;
  if (reasons.some(({ kind }) => kind === "no-worker"))
    return "No worker is running. Start one. If one is running, read its log: the server may be read-only.";
  if (Number(await check.engine.command(["ZSCORE", backoffKey(check.keys.base), ""])) > check.now)
    return await backoff("");
  for (const reason of reasons) {
    if (reason.kind === "unknown-name") return `No worker handles ${quote(reason.name)}. Deploy the handler.`;
    if (reason.kind === "lane-backoff") return await backoff(reason.lane);
    if (reason.kind === "limiter") return limiterText(reason, limits);
    const limit = limitText(reason);
    if (limit !== undefined) return `${limit} ${limits}`;
    if (reason.kind === "lane-full" && reason.isOrdered)
      return `The lane is ordered, and an earlier job is slow. Find it with ${commandText(check, "search", "--lane", reason.lane)}, and fix or cancel it.`;
    if (reason.kind === "lane-full" || reason.kind === "lane-rate")
      return `The lane is at its ${reason.kind === "lane-rate" ? "rate" : "concurrency"} limit. Raise the limit that ${commandText(check, "lanes")} shows.`;
  }
  return `The workers do not keep up. Add workers or concurrency, unless ${commandText(check, "jobs", "active")} shows jobs that hang.`;
}

/** The job that has waited longest need not be the refused one, which has run most often among those at the front. */
async function refusedText(check: QueueCheck, lane: string | undefined): Promise<string> {
  const { engine, keys } = check;
  const key = lane === undefined ? keys.pending : laneKey(keys.base, bytesOf(lane));
  const front = await readEntries(check, { key, count: EXAMINED_MAX });
  const [job] = (await readEach(front, ({ member }) => readCandidate(engine, keys, member)))
    .flatMap((found) => (found === undefined || found.isAtStep || found.job.isRetrying ? [] : found.job))
    .sort((a, b) => b.attempts - a.attempts);
  if (job !== undefined && job.attempts > 0) return refusalText(keys.queue, job.id);
  return "Either your quota is used up, or the provider refuses one job alone. Its worker then logs how to cancel it.";
}

/** A short pause is routine. */
function limiterText({ name, status }: AwaitedLimiter, raiseText: string): string {
  const pausedMs = status?.pausedMs ?? 0;
  const wait = `It waits for the limiter ${quote(name)}`;
  if (pausedMs < GRACE_MS) return `${wait}. ${raiseText}`;
  const action = "If that is a mistake, fix the duration, and call limiter.resume() with the same key.";
  return `${wait}, which pauseFor stops for another ${spanText(pausedMs)}. ${action}`;
}

function liftText(check: QueueCheck, lane: string): string {
  return commandText(check, "resume", ...(lane === "" ? [] : ["--lane", lane]), "--lift-rate-limit");
}
