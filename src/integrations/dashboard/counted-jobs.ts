/**
 * The list of jobs that a count hands to a bulk action. The page keeps it and sends it back in batches, so any process
 * can serve the next one, and a full server has nothing to store. The page imports this file, so it imports no code.
 */

export type BulkChange = "retry" | "promote" | "remove" | "cancel";

/** The most jobs in one request of an action. */
export const BATCH_JOBS = 200;

/** A count stops once it has this many jobs. */
export const COUNTED_JOBS_MAX = 1_000_000;

/** The same for a cancellation in one queue, which is counted in one request so that it misses no job that moves. */
export const CANCELLED_JOBS_MAX = 100_000;

/** A row of a list, or the same fields as they are stored. */
export interface ListedJob {
  readonly id: string;
  readonly attempts: number | string;
  readonly finishedAt?: number | string | undefined;
}

/** Cancelling or removing an unfinished job is meant however far it has got. Other actions depend on its last run. */
export function dependsOnRun({ finishedAt }: Pick<ListedJob, "finishedAt">, change: BulkChange): boolean {
  return finishedAt !== undefined || change === "retry" || change === "promote";
}

/** A job's entry in the list: its ID, and what changes when it runs if the action depends on that. */
export function entryOf(job: ListedJob, change: BulkChange): string {
  return dependsOnRun(job, change) ? `${job.id} ${job.attempts} ${job.finishedAt ?? ""}` : job.id;
}

export function idOf(entry: string): string {
  return entry.split(" ", 1)[0] ?? "";
}
