/** Adds their current steps to the workflows of a list. */

import type { Engine } from "../../core/engine/engine.ts";
import { JOURNALS_AT_ONCE, readCurrentSteps } from "../steps/operator/current-steps.ts";
import type { JobSummary } from "./job-summary.ts";

/** How many bytes of journals a page reads for display. Its later workflows are listed without their steps. */
const PAGE_JOURNAL_BYTES_MAX = 4 * 1024 * 1024;

/** Returns the same jobs, with the `steps` that were missing, and the bytes that were read. */
export async function withCurrentSteps(
  { engine, queue }: { readonly engine: Engine; readonly queue: string },
  jobs: readonly JobSummary[],
  bytesMax = PAGE_JOURNAL_BYTES_MAX,
): Promise<{ jobs: JobSummary[]; bytes: number }> {
  const left = jobs.filter(({ isWorkflow, state, steps }) => isWorkflow && state !== "completed" && !steps);
  const found = new Map<string, JobSummary>();
  let bytes = 0;
  const read = async (job: JobSummary): Promise<number> => {
    const current = await readCurrentSteps(engine, { id: job.id, queueName: queue });
    found.set(job.id, { ...job, steps: current.steps });
    return current.bytes;
  };
  while (left.length > 0) {
    if (bytes >= bytesMax) break;
    for (const size of await Promise.all(left.splice(0, JOURNALS_AT_ONCE).map(read))) bytes += size;
  }
  return { jobs: jobs.map((job) => found.get(job.id) ?? job), bytes };
}
