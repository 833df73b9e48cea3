/** Reads what `echomq metrics` and `echomq work --health` report about one queue. */

import type { Engine } from "../../core/engine/engine.ts";
import { readOldestPendingAge } from "../../features/admin/queue-queries.ts";
import { readWorkers } from "../../features/admin/worker-registry.ts";
import { numberReply } from "../../features/command/command-reply.ts";
import { Jobs } from "../../features/command/job-commands.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { readServerNow } from "../../features/command/server-clock.ts";
import { countDeadHeldLanes } from "../../features/flow/lanes/held-lanes.ts";
import { readHistoryHealth } from "../../features/history/history-health.ts";
import type { LaneStatus } from "../../features/lane/lane-status.ts";
import { countRunnable } from "../../features/lane/runnable-count.ts";
import { readTopLanes } from "../../features/lane/top-lanes.ts";
import { readServerMemory } from "../../features/memory/server-memory.ts";
import { readQueueLimiters } from "../../features/permits/queue-limiters.ts";
import { countBlockedJobs } from "../../features/recovery/retry/blocked-jobs.ts";
import { countRetryingJobs } from "../../features/search/retrying-jobs.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { type PrometheusMetrics, prometheusMetrics } from "../../runtime/telemetry/prometheus.ts";
import { type MeasuredQueue, type QueueState, readQueueState } from "../../runtime/telemetry/queue-metrics.ts";

/** The document for an autoscaler. */
export interface QueueDemand {
  readonly queue: string;
  /** Jobs that could start now. */
  readonly runnable: number;
  /** Jobs with an unexpired lease. The others are runnable. */
  readonly active: number;
  /** Their sum, so that a fleet is not scaled to zero while it is at work. */
  readonly demand: number;
}

export async function readDemand(engine: Engine, queue: string): Promise<QueueDemand> {
  // In this order, a job that is claimed in between is counted twice rather than missed.
  const runnable = await countRunnable(engine, queue);
  const now = await readServerNow(engine);
  const active = numberReply(await engine.command(["ZCOUNT", new QueueKeys(queue).active, `(${now}`, "+inf"]));
  return { queue, runnable, active, demand: runnable + active };
}

export interface QueueReading extends QueueState {
  readonly runnable: number;
  readonly lanes: readonly LaneStatus[];
}

export async function readQueue(engine: Engine, queue: string, laneCount: number): Promise<QueueReading> {
  const [state, runnable, lanes] = await Promise.all([
    readQueueState(measuredQueue(engine, queue)),
    countRunnable(engine, queue),
    readBusiestLanes(engine, queue, laneCount),
  ]);
  return { ...state, runnable, lanes };
}

/** Returns the metrics of `echomq work --health`, or a message naming the missing dependency. */
export function queueMetrics(engine: Engine, queue: string): PrometheusMetrics | string {
  try {
    return prometheusMetrics({ queues: [measuredQueue(engine, queue)] });
  } catch (error) {
    if (isEchoMQError(error, "missing_peer")) return error.message;
    throw error;
  }
}

/** The reads of a `Queue`, without one that would have to be closed. */
function measuredQueue(engine: Engine, queue: string): MeasuredQueue {
  const jobs = new Jobs(engine);
  return {
    name: queue,
    getJobCounts: (...words) => jobs.getCounts(queue, words),
    oldestPendingAge: () => readOldestPendingAge({ engine, keys: new QueueKeys(queue) }),
    isPaused: () => jobs.isPaused(queue),
    workers: () => readWorkers({ engine, keys: new QueueKeys(queue) }),
    getBlockedCounts: () => countBlockedJobs(engine, queue),
    getRetryingCount: () => countRetryingJobs(engine, queue),
    getHeldLaneCount: () => countDeadHeldLanes(engine, queue),
    getMemory: () => readServerMemory(engine, queue),
    getHistoryHealth: () => readHistoryHealth({ engine, queue }),
    limiters: () => readQueueLimiters(engine, queue),
  };
}

/** The deepest lanes, then those with the most active jobs. */
async function readBusiestLanes(engine: Engine, queue: string, limit: number): Promise<LaneStatus[]> {
  if (limit === 0) return [];
  const deepest = await readTopLanes(engine, queue, { limit });
  const working = deepest.length < limit ? await readTopLanes(engine, queue, { by: "active", limit }) : [];
  return [...new Map([...deepest, ...working].map((status) => [status.lane, status])).values()].slice(0, limit);
}
