/**
 * Counts the jobs that workers could start now, for autoscaling.
 *
 * Without a worker, nothing promotes due jobs, recovers leases or ends cooldowns, so those are counted too.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isName } from "../../core/support/option-check.ts";
import { rateOf } from "../../core/support/rate.ts";
import { textOf } from "../../protocol/bytes.ts";
import { bytesReply, listOf, numberReply } from "../command/command-reply.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerNow } from "../command/server-clock.ts";
import { readLaneStatuses } from "./lane-status.ts";

/** Lanes examined from the ring, and from the ended cooldowns. Each further lane counts as one job. */
const SAMPLE_MAX = 500;

/**
 * Returns the number of jobs that could start now: 0 while the queue is paused, and never more than its limits allow.
 */
export async function countRunnable(engine: Engine, queue: string): Promise<number> {
  const keys = new QueueKeys(queue);
  const now = String(await readServerNow(engine));
  const due = async (set: string) => numberReply(await engine.command(["ZCOUNT", keys.base + set, "-inf", now]));
  const [settings, restsUntil, windowCount, pending, active, stalled, ...dueCounts] = await Promise.all([
    engine.command(["HMGET", keys.meta, "paused", "concurrency", "max", "duration", "burst"]),
    engine.command(["ZSCORE", `${keys.base}rest`, ""]),
    engine.command(["GET", `${keys.base}limiter`]),
    engine.command(["ZCARD", keys.pending]),
    engine.command(["ZCARD", keys.active]),
    due("active"),
    due("schedule"),
    due("cron"),
    due("repeat"),
  ]);
  const [paused, concurrency, max = null, duration = null, burst = null] = listOf(settings).map((part) =>
    part === null ? null : bytesReply(part),
  );
  if (paused !== null || Number(restsUntil) > Number(now)) return 0;
  const outsideLanes = dueCounts.reduce((sum, count) => sum + count, numberReply(pending) + stalled);
  const slots = Number(concurrency) > 0 ? Number(concurrency) - numberReply(active) + stalled : Infinity;
  const rate = rateOf(max, duration, burst);
  // The BullMQ backend keeps only this counter, and its manual rate limit sets it to the largest value.
  if (Number(windowCount) >= (rate?.max ?? Number.MAX_SAFE_INTEGER)) return 0;
  const jobs = outsideLanes + (await countInLanes(engine, keys, now));
  return Math.max(0, Math.min(jobs, slots, rate?.burst ?? rate?.max ?? Infinity));
}

async function countInLanes(engine: Engine, { base, queue }: QueueKeys, now: string): Promise<number> {
  const [ring, ringSize, cooled, cooledSize] = await Promise.all([
    engine.command(["LRANGE", `${base}ring`, "0", String(SAMPLE_MAX - 1)]),
    engine.command(["LLEN", `${base}ring`]),
    engine.command(["ZRANGEBYSCORE", `${base}rest`, "-inf", now, "LIMIT", "0", String(SAMPLE_MAX)]),
    engine.command(["ZCOUNT", `${base}rest`, "-inf", now]),
  ]);
  const sample = [...listOf(ring), ...listOf(cooled)].map((name) => textOf(bytesReply(name)));
  const unexamined = Math.max(0, numberReply(ringSize) + numberReply(cooledSize) - sample.length);
  const statuses = await readLaneStatuses(engine, queue, [...new Set(sample)].filter(isName));
  return statuses.reduce((sum, { runnable }) => sum + runnable, unexamined);
}
