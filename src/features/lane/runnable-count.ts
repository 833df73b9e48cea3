/**
 * Counts the jobs that workers could start now, for autoscaling.
 *
 * Without a worker, nothing promotes due jobs, recovers leases or ends cooldowns, so those are counted too.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isName } from "../../core/support/option-check.ts";
import { rateOf } from "../../core/support/rate.ts";
import { textOf } from "../../protocol/bytes.ts";
import { jobKey, linesKey, rateWindowKey, restKey, ringKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf, numberReply, readHashFields } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { type LaneStatus, readLaneStatuses } from "./lane-status.ts";

/** How many lanes of the ring, ended cooldowns and due jobs are examined. The rest of each is estimated. */
const SAMPLE_MAX = 500;

/**
 * Returns the number of jobs that could start now: 0 while the queue is paused, and never more than its limits allow.
 */
export async function countRunnable(engine: Engine, queue: string): Promise<number> {
  const keys = new QueueKeys(queue);
  const now = String(await readServerNow(engine));
  const due = async (set: string) => numberReply(await engine.command(["ZCOUNT", keys.base + set, "-inf", now]));
  const [settings, rateLimitedUntil, windowCount, pending, active, stalled, ...dueCounts] = await Promise.all([
    readHashFields(engine, keys.meta, ["paused", "concurrency", "max", "duration", "burst"]),
    engine.command(["ZSCORE", restKey(keys.base), ""]),
    engine.command(["GET", rateWindowKey(keys.base)]),
    engine.command(["ZCARD", keys.pending]),
    engine.command(["ZCARD", keys.active]),
    due("active"),
    due("cron"),
    due("repeat"),
    // Only a worker can find out when a limiter has a permit for the jobs that wait for it.
    engine.command(["EXISTS", linesKey(keys.base)]).then(numberReply),
  ]);
  const [paused, concurrency, max, duration, burst] = settings;
  if (paused !== undefined || Number(rateLimitedUntil) > Number(now)) return 0;
  const outsideLanes = dueCounts.reduce((sum, count) => sum + count, numberReply(pending) + stalled);
  const slots = Number(concurrency) > 0 ? Number(concurrency) - numberReply(active) + stalled : Infinity;
  const rate = rateOf(max, duration, burst);
  // The BullMQ backend keeps only this counter, and its manual rate limit sets it to the largest value.
  if (Number(windowCount) >= (rate?.max ?? Number.MAX_SAFE_INTEGER)) return 0;
  const jobs = outsideLanes + (await countByLane(engine, keys, now));
  return Math.max(0, Math.min(jobs, slots, rate?.burst ?? rate?.max ?? Infinity));
}

/** Counts the jobs in lanes and the due jobs. */
async function countByLane(engine: Engine, keys: QueueKeys, now: string): Promise<number> {
  const { base, queue } = keys;
  const [ring, ringSize, cooled, cooledSize, due] = await Promise.all([
    engine.command(["LRANGE", ringKey(base), "0", String(SAMPLE_MAX - 1)]),
    engine.command(["LLEN", ringKey(base)]),
    // The ring's overflow has negative scores. It is counted, and the ring's sample stands for it.
    engine.command(["ZRANGEBYSCORE", restKey(base), "0", now, "LIMIT", "0", String(SAMPLE_MAX)]),
    engine.command(["ZCOUNT", restKey(base), "-inf", now]),
    readDueJobs(engine, keys, now),
  ]);
  const sample = [...listOf(ring), ...listOf(cooled)].map((name) => textOf(bytesReply(name)));
  const unexamined = Math.max(0, numberReply(ringSize) + numberReply(cooledSize) - sample.length);
  // The empty name stands for the queue's own cooldown, or for jobs without a lane.
  const lanes = [...new Set([...sample, ...due.byLane.keys()])].filter((lane) => lane !== "" && isName(lane));
  const statuses = await readLaneStatuses(engine, queue, lanes);
  const pending = statuses.reduce((sum, { runnable }) => sum + runnable, estimateRest(unexamined, sample, statuses));
  const startable = statuses.reduce(
    (sum, status) => sum + countStartable(status, due.byLane.get(status.lane) ?? 0),
    due.byLane.get("") ?? 0,
  );
  if (due.total <= SAMPLE_MAX) return pending + startable;
  // At least one worker must promote the sampled jobs, because runnable ones may be behind them.
  return pending + Math.max(1, Math.round((startable * due.total) / SAMPLE_MAX));
}

/**
 * Estimates how many of the `count` lanes beyond the sample could start a job. It is at least one, because only a
 * worker takes the sampled lanes that cannot off the ring.
 */
function estimateRest(count: number, sample: readonly string[], statuses: readonly LaneStatus[]): number {
  if (count === 0) return 0;
  const runnable = new Set(statuses.flatMap((status) => (status.runnable > 0 ? [status.lane] : [])));
  return Math.max(
    1,
    Math.round((count * sample.filter((lane) => runnable.has(lane)).length) / Math.max(1, sample.length)),
  );
}

interface DueJobs {
  readonly total: number;
  /** The sampled jobs per lane. The empty name stands for no lane. */
  readonly byLane: ReadonlyMap<string, number>;
}

async function readDueJobs(engine: Engine, keys: QueueKeys, now: string): Promise<DueJobs> {
  const [ids, total] = await Promise.all([
    engine.command(["ZRANGEBYSCORE", keys.schedule, "-inf", now, "LIMIT", "0", String(SAMPLE_MAX)]),
    engine.command(["ZCOUNT", keys.schedule, "-inf", now]),
  ]);
  const rows = listOf(ids).map((id) => jobKey(keys.base, bytesReply(id)));
  const lanes = await Promise.all(rows.map((row) => engine.command(["HGET", row, "group"])));
  const byLane = new Map<string, number>();
  for (const reply of lanes) {
    const lane = reply === null ? "" : textOf(bytesReply(reply));
    byLane.set(lane, (byLane.get(lane) ?? 0) + 1);
  }
  return { total: numberReply(total), byLane };
}

/** Returns how many of a lane's due jobs could start beside its runnable ones. */
function countStartable({ heldBy, limit = Infinity, active, rate, runnable }: LaneStatus, due: number): number {
  if (heldBy === "paused" || heldBy === "backoff" || heldBy === "rate" || heldBy === "halt") return 0;
  // A due job may itself be what blocks its lane.
  const room = Math.min(Math.max(1, limit - active), rate?.burst ?? rate?.max ?? Infinity);
  return Math.max(0, Math.min(due, room - runnable));
}
