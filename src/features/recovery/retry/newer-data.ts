/**
 * Finds the dead jobs whose retry would run old data last: a later add with `debounce`, `replace` or
 * `keepLastIfActive` has brought newer data for their deduplication ID. The server applies the same rule when it
 * retries a job (transition/store/jobs/newest.ts), because that add can arrive after this read.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { Jobs } from "../../command/job-commands.ts";
import { type JobPlace, readEach, readFields } from "../../command/job-place.ts";
import { readMarks } from "../../job/job-marks.ts";
import type { RetryLoss } from "./retry-losses.ts";

/**
 * Whether a job is dead and superseded. A child never is, because its parent decides what it needs. Neither is a job
 * that holds the ordered lane in which the newer data waits, because its retry goes first.
 */
export async function isSuperseded(engine: Engine, job: JobPlace): Promise<boolean> {
  const fields = ["state", "newer", "parent", "holds_lane", "ahead", "dedup", "group"];
  const [state, newer, parent, holdsLane, ahead, name = "", lane] = await readFields(engine, job, ...fields);
  if (state !== "dead" || newer === undefined || parent !== undefined) return false;
  if (holdsLane === undefined) return true;
  if (ahead === "1") return false;
  // A job that was added without its lane has entered it since.
  const id = await new Jobs(engine).getNamed(job.queueName, name);
  if (id === undefined) return true;
  const [holderState, holderLane] = await readFields(engine, { ...job, id }, "state", "group");
  return holderLane !== lane || holderState === "dead" || holderState === "completed";
}

/**
 * Returns a loss for each superseded job. Without `fromStep`, the retry of a failed clean-up repeats only that, which
 * is owed whatever data has run since.
 */
export async function readSupersededLosses(
  engine: Engine,
  jobs: readonly JobPlace[],
  fromStep: string | undefined,
): Promise<RetryLoss[]> {
  const losses = await readEach(jobs, async ({ id, queueName }): Promise<RetryLoss[]> => {
    const job = { id, queueName };
    if (!(await isSuperseded(engine, job))) return [];
    const isCleanUp = fromStep === undefined && (await readMarks(engine, job)).status === "clean_up_failed";
    return isCleanUp ? [] : [{ reason: "superseded", job, isCalled: false }];
  });
  return losses.flat();
}
