/** Splits the jobs of a count into the requests of its action. */

import { BATCH_JOBS } from "../../src/integrations/dashboard/counted-jobs.ts";
import { type Output, perform } from "./api.ts";
import { type BulkChoices, type BulkRequest, scopeOf, type Tally } from "./bulk-count.ts";

export interface Batch {
  readonly size: number;
  /** After a lost reply, it can be called again. */
  readonly send: () => Promise<Output<"bulk">>;
}

/** Parents go before their children, also across queues. */
export function batchesOf(request: BulkRequest, choices: BulkChoices, { parts, count }: Tally): Batch[] {
  const { change } = request;
  const batches: Batch[] = [];
  let left = count;
  for (const { queue, until } of parts.toSorted((a, b) => a.depth - b.depth)) {
    for (let at = 0; at < until.jobs.length; at += BATCH_JOBS) {
      const jobs = until.jobs.slice(at, at + BATCH_JOBS);
      const input = { ...scopeOf(request, queue), until: { ...until, jobs }, limit: left, batch: batches.length };
      const send = () =>
        change === "cancel"
          ? perform("cancelJobs", { ...input, force: choices.force })
          : perform("bulk", { ...input, ...choices, change });
      batches.push({ size: jobs.length, send });
      left -= jobs.length;
    }
  }
  return batches;
}
