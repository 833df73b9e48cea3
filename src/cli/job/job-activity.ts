/** Adds to job reports what their workflows are doing. */

import type { Engine } from "../../core/engine/engine.ts";
import { QueueKeys } from "../../features/command/queue-keys.ts";
import { readEach } from "../../features/flow/job-place.ts";
import { activityText } from "../../features/search/activity-text.ts";
import { readCandidate } from "../../features/search/job-summary.ts";
import { withCurrentSteps } from "../../features/search/workflow-steps.ts";
import type { JobReport } from "./job-report.ts";

export async function withActivity<Report extends { readonly id: string }>(
  engine: Engine,
  queue: string,
  reports: readonly Report[],
): Promise<(Report & Pick<JobReport, "isWorkflow" | "activity">)[]> {
  const keys = new QueueKeys(queue);
  const found = await readEach(reports, async ({ id }) => (await readCandidate(engine, keys, id))?.job ?? []);
  const { jobs } = await withCurrentSteps({ engine, queue }, found.flat());
  const byId = new Map(jobs.map((job) => [job.id, job]));
  return reports.map((report) => {
    const job = byId.get(report.id);
    const activity = job && activityText(job, true);
    return { ...report, ...(job?.isWorkflow && { isWorkflow: true }), ...(activity && { activity }) };
  });
}
