/** The metrics of a queue, and the read behind them. `echomq/prometheus` and `echomq metrics` both report these. */

import {
  ALL_COUNT_WORDS,
  type CountName,
  type DeathWord,
  withLanesInPending,
} from "../../features/command/state-names.ts";
import type { HistoryHealth } from "../../features/history/history-health.ts";
import type { ServerMemory } from "../../features/memory/server-memory.ts";
import type { QueueLimiter } from "../../features/permits/queue-limiters.ts";
import { type BlockedCounts, totalOf } from "../../features/recovery/retry/blocked-jobs.ts";

/** The subset of `Queue` that each scrape reads. */
export interface MeasuredQueue {
  readonly name: string;
  getJobCounts(
    ...words: readonly CountName[]
  ): Promise<
    Readonly<Record<Exclude<CountName, DeathWord>, number> & { cancelled?: number; failed_clean_ups?: number }>
  >;
  oldestPendingAge(): Promise<number | undefined>;
  isPaused(): Promise<boolean>;
  workers(): Promise<readonly unknown[]>;
  getBlockedCount?(): Promise<number>;
  getBlockedCounts?(): Promise<BlockedCounts>;
  getRetryingCount?(): Promise<number>;
  getHeldLaneCount?(): Promise<number>;
  getMemory?(): Promise<ServerMemory | undefined>;
  getHistoryHealth?(): Promise<HistoryHealth | undefined>;
  limiters?(): Promise<readonly QueueLimiter[]>;
}

/** A queue's state in one scrape. */
export type QueueState = Awaited<ReturnType<typeof readQueueState>>;

export type Sample = readonly [value: number, labels?: Readonly<Record<string, string>>];

/** A metric that has the label `queue`, and maybe others. It is a counter if its name ends in `_total`. */
export type Metric<State> = readonly [
  name: string,
  help: string,
  /** A number is the only sample. */
  samplesOf: (state: State) => number | readonly Sample[],
  labelNames?: readonly string[],
];

export const QUEUE_METRICS: readonly Metric<QueueState>[] = [
  ["echomq_queue_jobs", "Number of jobs by state.", jobsByState, ["state"]],
  [
    "echomq_queue_oldest_pending_seconds",
    "Age of the oldest pending job, or 0 if there is none.",
    ({ oldestMs = 0 }) => oldestMs / 1000,
  ],
  ["echomq_queue_paused", "1 if the queue is paused, otherwise 0.", ({ isPaused }) => Number(isPaused)],
  [
    "echomq_queue_blocked_jobs",
    "Workflows that are blocked, for any cause.",
    ({ blocked }) => (typeof blocked === "number" ? blocked : totalOf(blocked)),
  ],
  [
    "echomq_queue_blocked_jobs_by_cause",
    "Blocked workflows by cause: mismatch with the code, failing, or stopped.",
    ({ blocked }) =>
      Object.entries(typeof blocked === "number" ? {} : { ...blocked }).map(([cause, count]) => [count, { cause }]),
    ["cause"],
  ],
  [
    "echomq_queue_retrying_jobs",
    "Jobs that wait for a retry: their own, or that of a step or an undo.",
    ({ retryingCount }) => retryingCount,
  ],
  ["echomq_queue_held_lanes", "Ordered lanes that a dead job holds.", ({ heldLanes }) => heldLanes],
  ["echomq_queue_workers", "Number of live workers.", ({ workerCount }) => workerCount],
  ["echomq_queue_completed_jobs_total", "Jobs completed by all workers.", ({ counts }) => counts.completed],
  ["echomq_queue_died_jobs_total", "Jobs that failed permanently, across all workers.", ({ counts }) => counts.failed],
  ["echomq_queue_cancelled_jobs_total", "Dead jobs that were cancelled.", ({ counts }) => counts.cancelled ?? 0],
  [
    "echomq_queue_failed_clean_ups_total",
    "Dead jobs whose clean-up failed.",
    ({ counts }) => counts.failed_clean_ups ?? 0,
  ],
  // A server without a limit has no samples.
  ["echomq_queue_memory_used_bytes", "Memory in use on the queue's server.", ({ memory }) => memory?.usedBytes ?? []],
  ["echomq_queue_memory_max_bytes", "The maxmemory of the queue's server.", ({ memory }) => memory?.maxBytes ?? []],
  [
    "echomq_queue_limiter_waiting_jobs",
    "Jobs of the queue that wait for a permit of the limiter.",
    ({ limiters }) => summed(limiters.map(({ name, waiting }) => [waiting, { limiter: name }])),
    ["limiter"],
  ],
  [
    "echomq_queue_limiter_held_permits",
    "Permits of a limiter that the queue waits for, by the queue whose jobs hold them.",
    ({ limiters }) => summed(limiters.flatMap(heldPermits)),
    ["limiter", "holder"],
  ],
  ofHistory("waiting_endings", "Endings that wait on the server for an archiver.", (state) => state.waitingCount),
  ofHistory("waiting_bytes", "The size of those endings.", (state) => state.waitingBytes),
  ofHistory("oldest_seconds", "Age of the oldest of them, or 0.", (state) => state.oldestAgeMs / 1000),
  ofHistory("full", "1 if new jobs are refused because history is behind.", (state) => Number(state.isFull)),
  ofHistory("missed_endings_total", "Endings that found no room, and have no record.", (state) => state.missedCount),
  ofHistory("gap_timestamp_seconds", "Unix time of the latest gap, or 0.", (state) => (state.gap?.at ?? 0) / 1000),
  ofHistory("old_workers", "Live workers that are too old to record endings.", (state) => state.oldWorkers.length),
];

/** A metric's samples for a queue that may not have been read. */
export interface ScrapedMetric<State> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  readonly samplesOf: (state: State | undefined) => readonly Sample[];
}

/** Puts `echomq_queue_up` before the metrics, which have no samples for a queue that could not be read. */
export function scrapedMetrics<State>(metrics: readonly Metric<State>[]): ScrapedMetric<State>[] {
  const up = { name: "echomq_queue_up", help: "1 if the queue was scraped successfully, otherwise 0." };
  return [
    { ...up, labelNames: [], samplesOf: (state) => [[Number(state !== undefined)]] },
    ...metrics.map(([name, help, read, labelNames = []]) => {
      const samplesOf = (state: State | undefined): readonly Sample[] => {
        const samples = state === undefined ? [] : read(state);
        return typeof samples === "number" ? [[samples]] : samples;
      };
      return { name, help, labelNames, samplesOf };
    }),
  ];
}

/** `blocked` is a number if the queue does not tell the causes apart. */
export async function readQueueState(queue: MeasuredQueue) {
  const [
    counts,
    oldestMs,
    isPaused,
    workers,
    limiters = [],
    blocked = 0,
    retryingCount = 0,
    memory,
    history,
    heldLanes = 0,
  ] = await Promise.all([
    queue.getJobCounts(...ALL_COUNT_WORDS),
    queue.oldestPendingAge(),
    queue.isPaused(),
    queue.workers(),
    queue.limiters?.(),
    queue.getBlockedCounts?.() ?? queue.getBlockedCount?.(),
    queue.getRetryingCount?.(),
    queue.getMemory?.(),
    queue.getHistoryHealth?.(),
    queue.getHeldLaneCount?.(),
  ]);
  return {
    counts,
    oldestMs,
    isPaused,
    workerCount: workers.length,
    limiters,
    blocked,
    retryingCount,
    memory,
    history,
    heldLanes,
  };
}

/** A queue without history has no samples. */
function ofHistory(name: string, help: string, valueOf: (history: HistoryHealth) => number): Metric<QueueState> {
  return [`echomq_queue_history_${name}`, help, ({ history }) => (history === undefined ? [] : valueOf(history))];
}

/** The counts are the protocol's, with `lanes` apart. */
function jobsByState({ counts }: QueueState): Sample[] {
  const { pending, active, scheduled, awaiting_children, dead } = withLanesInPending(counts);
  const states = { pending, active, scheduled, awaiting_children, dead };
  return Object.entries(states).map(([state, jobs]) => [jobs, { state }]);
}

function heldPermits({ name, status }: QueueLimiter): Sample[] {
  return (status?.holders ?? []).map(({ queue }) => [1, { limiter: name, holder: queue }]);
}

/** A limiter's keys are summed, so that tenants do not become labels. */
function summed(samples: readonly Sample[]): Sample[] {
  const sums = new Map<string, Sample>();
  for (const [value, labels = {}] of samples) {
    const series = JSON.stringify(labels);
    sums.set(series, [value + (sums.get(series)?.[0] ?? 0), labels]);
  }
  return [...sums.values()];
}
