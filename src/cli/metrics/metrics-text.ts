/**
 * Formats queue readings in the Prometheus text format, under the same names as `echomq/prometheus`.
 *
 * It does not use a Prometheus client, which is an optional peer: `npx echomq metrics` must work without it.
 */

import type { LaneStatus } from "../../features/lane/lane-status.ts";
import { labelText } from "../../runtime/telemetry/label-text.ts";
import { QUEUE_METRICS, type Sample, scrapedMetrics } from "../../runtime/telemetry/queue-metrics.ts";
import type { QueueReading } from "./queue-reading.ts";

export const METRICS_CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

const perLane =
  (valueOf: (lane: LaneStatus) => number) =>
  ({ lanes }: QueueReading): Sample[] =>
    lanes.map((status) => [valueOf(status), { lane: status.lane }]);

const METRICS = scrapedMetrics<QueueReading>([
  ...QUEUE_METRICS,
  ["echomq_queue_runnable_jobs", "Jobs that pauses and limits would let start now.", ({ runnable }) => runnable],
  ["echomq_lane_pending_jobs", "Pending jobs of one of the busiest lanes.", perLane(({ depth }) => depth)],
  ["echomq_lane_active_jobs", "Active jobs of the lane.", perLane(({ active }) => active)],
  [
    "echomq_lane_runnable_jobs",
    "Jobs that the lane's limits would let start now.",
    perLane(({ runnable }) => runnable),
  ],
  ["echomq_lane_next_job_seconds", "Age of the lane's next job.", perLane(({ ageMs = 0 }) => ageMs / 1000)],
]);

/** @param readings by queue name; `undefined` for a queue that could not be read. */
export function metricsText(readings: ReadonlyMap<string, QueueReading | undefined>): string {
  return METRICS.flatMap(({ name, help, samplesOf }) => [
    `# HELP ${name} ${help}\n# TYPE ${name} ${name.endsWith("_total") ? "counter" : "gauge"}\n`,
    ...[...readings].flatMap(([queue, reading]) =>
      samplesOf(reading).map(([value, labels]) => `${name}{${labelsText({ queue, ...labels })}} ${value}\n`),
    ),
  ]).join("");
}

function labelsText(labels: Readonly<Record<string, string>>): string {
  const escaped = (text: string) => text.replaceAll(/["\\]/g, "\\$&").replaceAll("\n", "\\n");
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escaped(labelText(value))}"`)
    .join(",");
}
