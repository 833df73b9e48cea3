/**
 * Prometheus metrics for `echomq work --health`. The Prometheus client is optional: only `/metrics` needs it.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { QueueQueries } from "../../features/admin/queue-queries.ts";
import { readWorkers } from "../../features/admin/worker-registry.ts";
import { Jobs } from "../../features/command/job-commands.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import type { CountWord } from "../../features/command/state-names.ts";
import { readServerMemory } from "../../features/memory/server-memory.ts";
import { readQueueLimiters } from "../../features/permits/queue-limiters.ts";
import { countBlockedJobs } from "../../features/recovery/retry/blocked-jobs.ts";
import { countRetryingJobs } from "../../features/search/retrying-jobs.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { type PrometheusMetrics, prometheusMetrics } from "../../runtime/telemetry/prometheus.ts";

/** Returns the metrics, or a message naming the missing dependency. */
export function queueMetrics(engine: Engine, queue: string): PrometheusMetrics | string {
  const jobs = new Jobs(engine);
  const queries = new QueueQueries(engine, jobs, queue);
  const keys = new QueueKeys(queue);
  const measured = {
    name: queue,
    getJobCounts: (...words: readonly CountWord[]) => jobs.getCounts(queue, words),
    oldestPendingAge: () => queries.oldestPendingAge(),
    isPaused: () => jobs.isPaused(queue),
    workers: () => readWorkers({ engine, keys }),
    getBlockedCounts: () => countBlockedJobs(engine, queue),
    getRetryingCount: () => countRetryingJobs(engine, queue),
    getMemory: () => readServerMemory(engine, queue),
    limiters: () => readQueueLimiters(engine, queue),
  };
  try {
    return prometheusMetrics({ queues: [measured] });
  } catch (error) {
    if (isEchoMQError(error, "missing_peer")) return error.message;
    throw error;
  }
}
