/** What lists show of a scheduler's last job and of its skipped runs. */

import type { Engine } from "../../core/engine/engine.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { JobSchedulerInfo } from "../scheduler/job-scheduler.ts";
import { type JobSummary, readCandidate } from "./job-summary.ts";
import { withCurrentSteps } from "./workflow-steps.ts";

const SKIP_REASONS = new Map([
  ["overlap", "an earlier job was unfinished"],
  ["missed", "no worker ran when it was due"],
  ["dedup", "its deduplication ID was in use"],
  ["backlog", "the backlog was at its cap"],
  ["dst", "daylight saving skipped its time"],
  ["hand", "it was skipped on request"],
]);

/** Says why the latest skipped run created no job. */
export function skipText({ skipped: { why } }: JobSchedulerInfo): string | undefined {
  return SKIP_REASONS.get(why ?? "") ?? why;
}

/** Returns `undefined` if it has had no job, or if that job is no longer stored. */
export async function readLastJob(
  engine: Engine,
  queue: string,
  { lastJobId = "" }: JobSchedulerInfo,
): Promise<JobSummary | undefined> {
  const found = await readCandidate(engine, new QueueKeys(queue), lastJobId);
  return found && (await withCurrentSteps({ engine, queue }, [found.job])).jobs[0];
}
