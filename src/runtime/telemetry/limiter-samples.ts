/** The limiter gauges of a queue. Keys are summed, so that tenants do not become labels. */

import type { QueueLimiter } from "../../features/permits/queue-limiters.ts";

type Sample = readonly [value: number, labels: Readonly<Record<string, string>>];

interface LimiterGauge {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly string[];
  readonly samplesOf: (limiters: readonly QueueLimiter[]) => Sample[];
}

export const LIMITER_GAUGES: readonly LimiterGauge[] = [
  {
    name: "echomq_queue_limiter_waiting_jobs",
    help: "Jobs of the queue that wait for a permit of the limiter.",
    labelNames: ["limiter"],
    samplesOf: (limiters) => summed(limiters.map(({ name, waiting }) => [waiting, { limiter: name }])),
  },
  {
    name: "echomq_queue_limiter_held_permits",
    help: "Permits of a limiter that the queue waits for, by the queue whose jobs hold them.",
    labelNames: ["limiter", "holder"],
    samplesOf: (limiters) =>
      summed(
        limiters.flatMap(({ name, status }) =>
          (status?.holders ?? []).map(({ queue }): Sample => [1, { limiter: name, holder: queue }]),
        ),
      ),
  },
];

function summed(samples: readonly Sample[]): Sample[] {
  const sums = new Map<string, Sample>();
  for (const [value, labels] of samples) {
    const series = JSON.stringify(labels);
    sums.set(series, [value + (sums.get(series)?.[0] ?? 0), labels]);
  }
  return [...sums.values()];
}
