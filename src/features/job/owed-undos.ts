/** Finds the jobs that a removal must keep, because they hold the only record of an undo that has yet to run. */

import type { Engine } from "../../core/engine/engine.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { type JobPlace, readEach } from "../command/job-place.ts";
import { hasCommittedAll, hasKeptSteps, readMarks } from "./job-marks.ts";

/** Returns the jobs that have a failed clean-up or pending undos. A worker can change that right after the read. */
export async function withUndosLeft(engine: Engine, jobs: readonly JobPlace[]): Promise<JobPlace[]> {
  const found = await readEach(jobs, async (job) => {
    const { hasUndosLeft, areUndosDue } = await readMarks(engine, job);
    return areUndosDue || (hasUndosLeft && !(await hasCommittedAll(engine, job))) ? [job] : [];
  });
  return found.flat();
}

/** @throws EchoMQError `would_lose_work` if one of the jobs has a failed clean-up or pending undos. */
export async function assertNoUndoOwed(engine: Engine, jobs: readonly JobPlace[]): Promise<void> {
  const [owing] = await withUndosLeft(engine, jobs);
  if (owing !== undefined) throw await undoOwedError(engine, owing);
}

/** The `would_lose_work` error for a job that a removal has kept. */
export async function undoOwedError(engine: Engine, owing: JobPlace): Promise<EchoMQError> {
  const { id, queueName } = owing;
  // Repeating a rerun's clean-up would undo the run that had completed.
  const isRerun = await hasKeptSteps(engine, owing);
  const isFailedRerun = isRerun && (await readMarks(engine, owing)).state === "dead";
  const message = isFailedRerun
    ? `Job ${id} had completed, and its rerun has failed, so nothing was removed. Finish it with fromStep, or pass force.`
    : isRerun
      ? `Job ${id} had completed, and its rerun is unfinished, so nothing was removed. Let it finish, or pass force.`
      : `Job ${id} has a failed clean-up or undos that have not run, so nothing was removed. Cancel it or retry its clean-up first, or pass force to give up that work.`;
  const details = { id, queueName, reason: "undo_owed", isRerun, isFailedRerun };
  return new EchoMQError("would_lose_work", message, { details });
}
