/** Names the workflows whose undos are deleted with their queue. */

import { isEchoMQError } from "../../protocol/errors.ts";
import type { JobPlace } from "../command/job-place.ts";
import { Consequences } from "../job/consequences.ts";
import type { BulkSource } from "./bulk-actions.ts";
import { BulkScan } from "./bulk-scan.ts";

/** How many jobs of each state are read. It is the number of dead jobs that default retention keeps. */
const READ_MAX = 20_000;

/** Calls `obliterate`, and warns of the failed clean-ups and pending undos that it has deleted. */
export async function warnOfObliterated(source: BulkSource, obliterate: () => Promise<void>): Promise<void> {
  const workflows = await readWorkflows(source).catch((error: unknown) => {
    if (isEchoMQError(error) && error.retryable) throw error;
    // Obliterating is the last resort for a damaged queue, so it must work on one that cannot be read.
    return [];
  });
  await Consequences.logged(source.logger, (noted) => noted.ofRemoval(source.engine, workflows, obliterate));
}

async function readWorkflows(source: BulkSource): Promise<JobPlace[]> {
  const scan = new BulkScan(source, {});
  const workflows: JobPlace[] = [];
  for (const state of ["awaiting_children", "scheduled", "pending", "active", "dead"] as const) {
    let count = 0;
    for await (const jobs of scan.inState(state)) {
      for (const { id, isWorkflow } of jobs) if (isWorkflow) workflows.push({ id, queueName: source.queue });
      count += jobs.length;
      if (count >= READ_MAX) break;
    }
  }
  return workflows;
}
