/**
 * The facts of the jobs that are selected in a list. The page makes them from its rows, so this file imports no code.
 */

import type { Facts } from "./facts.ts";

/** A row of a list, or the same fields as they are stored. */
export interface SelectedJob {
  readonly id: string;
  readonly attempts: number | string;
  readonly finishedAt?: number | string | undefined;
}

/** By ID, a value that changes when the job is retried or runs. */
export function selectionFacts(jobs: readonly SelectedJob[]): Facts {
  return Object.fromEntries(jobs.map(({ id, attempts, finishedAt }) => [id, `${attempts} ${finishedAt ?? ""}`]));
}

/** Cancelling or removing an unfinished job is meant however far it has got, so only the others are compared. */
export function finishedFacts(jobs: readonly SelectedJob[]): Facts {
  return selectionFacts(jobs.filter(({ finishedAt }) => finishedAt !== undefined));
}
