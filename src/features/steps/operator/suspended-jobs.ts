/** Keeps bulk actions away from workflows in progress. */

import type { Engine } from "../../../core/engine/engine.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { readMarks } from "../../job/job-marks.ts";

/** Whether a scheduled job is suspended at a step. */
export async function isSuspended(engine: Engine, job: JobPlace): Promise<boolean> {
  const [steps, token] = await readFields(engine, job, "steps", "attempts");
  return steps !== undefined && steps === token;
}

/** Returns those of the waiting jobs `ids` that a bulk removal may take: all but the workflows in progress. */
export async function withoutWorkflows(engine: Engine, queueName: string, ids: readonly string[]): Promise<string[]> {
  const marks = await readEach(ids, (id) => readMarks(engine, { id, queueName }));
  return ids.filter((_, at) => marks[at]?.hasSteps !== true);
}
