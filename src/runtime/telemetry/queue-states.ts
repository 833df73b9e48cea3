/** The values of the `state` label of `echomq_queue_jobs`. */

import type { CountWord } from "../../features/command/state-names.ts";

/** Pairs each job state with its count name. */
export const QUEUE_STATES = [
  ["pending", "pending"],
  ["lanes", "lanes"],
  ["active", "active"],
  ["scheduled", "schedule"],
  ["awaiting_children", "awaiting"],
  ["dead", "dead"],
] as const satisfies readonly (readonly [string, CountWord])[];
