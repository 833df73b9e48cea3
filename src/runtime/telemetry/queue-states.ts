/** The samples of `echomq_queue_jobs`. */

import { type CountWord, withLanesInPending } from "../../features/command/state-names.ts";

/** Pairs each value of the label `state` with its number of jobs. `counts` has the protocol's, with `lanes` apart. */
export function jobsByState(counts: Readonly<Record<CountWord, number>>): [state: string, jobs: number][] {
  const { pending, active, schedule, awaiting, dead } = withLanesInPending(counts);
  return Object.entries({ pending, active, scheduled: schedule, awaiting_children: awaiting, dead });
}
