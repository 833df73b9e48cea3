/**
 * Formats queue readings in the Prometheus text format, under the same names as `echomq/prometheus`.
 *
 * It does not use a Prometheus client, which is an optional peer: `npx echomq metrics` must work without it.
 */

import type { LaneStatus } from "../../features/lane/lane-status.ts";
import { totalOf } from "../../features/recovery/retry/blocked-jobs.ts";
import { LIMITER_GAUGES } from "../../runtime/telemetry/limiter-samples.ts";
import { MEMORY_GAUGES } from "../../runtime/telemetry/memory-gauges.ts";
import { jobsByState } from "../../runtime/telemetry/queue-states.ts";
import type { QueueReading } from "./queue-reading.ts";

export const METRICS_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

type Sample = readonly [value: number, labels?: Readonly<Record<string, string>>];

type Family = readonly [name: string, help: string, samplesOf: (reading: QueueReading) => readonly Sample[]];

const perLane =
  (valueOf: (lane: LaneStatus) => number) =>
  ({ lanes }: QueueReading): Sample[] =>
    lanes.map((status) => [valueOf(status), { lane: status.lane }]);

const FAMILIES: readonly Family[] = [
  [
    "echomq_queue_jobs",
    "Number of jobs by state.",
    ({ counts }) => jobsByState(counts).map(([state, jobs]) => [jobs, { state }]),
  ],
  ["echomq_queue_runnable_jobs", "Jobs that pauses and limits would let start now.", ({ runnable }) => [[runnable]]],
  [
    "echomq_queue_oldest_pending_seconds",
    "Age of the oldest pending job, or 0 if there is none.",
    ({ oldestMs = 0 }) => [[oldestMs / 1000]],
  ],
  ["echomq_queue_paused", "1 if the queue is paused, otherwise 0.", ({ isPaused }) => [[Number(isPaused)]]],
  ["echomq_queue_blocked_jobs", "Workflows that are blocked, for any cause.", ({ blocked }) => [[totalOf(blocked)]]],
  [
    "echomq_queue_blocked_jobs_by_cause",
    "Blocked workflows by cause: mismatch with the code, failing, or stopped.",
    ({ blocked }) => Object.entries({ ...blocked }).map(([cause, count]) => [count, { cause }]),
  ],
  [
    "echomq_queue_retrying_jobs",
    "Jobs that wait for a retry: their own, or that of a step or an undo.",
    ({ retryingCount }) => [[retryingCount]],
  ],
  ["echomq_queue_workers", "Number of live workers.", ({ workerCount }) => [[workerCount]]],
  ["echomq_queue_completed_jobs_total", "Jobs completed by all workers.", ({ counts }) => [[counts["completed"] ?? 0]]],
  [
    "echomq_queue_died_jobs_total",
    "Jobs that failed permanently, across all workers.",
    ({ counts }) => [[counts["failed"] ?? 0]],
  ],
  ["echomq_queue_cancelled_jobs_total", "Dead jobs that were cancelled.", ({ counts }) => [[counts["cancelled"] ?? 0]]],
  [
    "echomq_queue_failed_clean_ups_total",
    "Dead jobs whose clean-up failed.",
    ({ counts }) => [[counts["failed_clean_ups"] ?? 0]],
  ],
  ...MEMORY_GAUGES.map(
    ({ name, help, field }): Family => [name, help, ({ memory }) => (memory ? [[memory[field]]] : [])],
  ),
  ...LIMITER_GAUGES.map(({ name, help, samplesOf }): Family => [name, help, ({ limiters }) => samplesOf(limiters)]),
  ["echomq_lane_pending_jobs", "Pending jobs of one of the busiest lanes.", perLane(({ depth }) => depth)],
  ["echomq_lane_active_jobs", "Active jobs of the lane.", perLane(({ active }) => active)],
  [
    "echomq_lane_runnable_jobs",
    "Jobs that the lane's limits would let start now.",
    perLane(({ runnable }) => runnable),
  ],
  ["echomq_lane_next_job_seconds", "Age of the lane's next job.", perLane(({ ageMs = 0 }) => ageMs / 1000)],
];

/** @param readings by queue name; `undefined` for a queue that could not be read. */
export function metricsText(readings: ReadonlyMap<string, QueueReading | undefined>): string {
  const family = (name: string, help: string, samplesOf: (reading: QueueReading | undefined) => readonly Sample[]) => [
    `# HELP ${name} ${help}\n# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}\n`,
    ...[...readings].flatMap(([queue, reading]) =>
      samplesOf(reading).map(([value, labels]) => `${name}{${labelsText({ queue, ...labels })}} ${value}\n`),
    ),
  ];
  return [
    ...family("echomq_queue_up", "1 if the queue was scraped successfully, otherwise 0.", (reading) => [
      [Number(reading !== undefined)],
    ]),
    ...FAMILIES.flatMap(([name, help, samplesOf]) =>
      family(name, help, (reading) => (reading ? samplesOf(reading) : [])),
    ),
  ].join("");
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const escaped = (text: string) => text.replaceAll(/["\\]/g, "\\$&").replaceAll("\n", "\\n");
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(value)}"`)
    .join(",");
}
