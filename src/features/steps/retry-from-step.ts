/**
 * Retries a job, from a chosen step if the request names one.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { retryJob } from "../flow/flow-retry.ts";
import type { JobPlace } from "../flow/job-place.ts";
import type { RetryOutcome, RetryRequest } from "../job/job-arguments.ts";
import { StepCommands } from "./step-commands.ts";
import { invalidStep } from "./step-errors.ts";

/** @throws EchoMQError `invalid_step` if the job has no such step; nothing is changed then. */
export async function retryFromStep(engine: Engine, job: JobPlace, request: RetryRequest): Promise<RetryOutcome> {
  const { state, fromStep } = request;
  if (fromStep === undefined) return await retryJob(engine, job, request);
  const commands = new StepCommands(engine, job);
  const marked = await commands.rewind(state, fromStep);
  if (marked === "no_step") throw invalidStep(fromStep, `is not a step of job ${job.id}. List them with getSteps.`);
  if (marked !== "ok") return marked === "gone" ? marked : `not_${state}`;
  let outcome: RetryOutcome | undefined;
  try {
    outcome = await retryJob(engine, job, request);
    return outcome;
  } finally {
    // Otherwise a later plain retry would discard results. This changes nothing if the retry did happen.
    if (outcome !== "ok") await commands.rewind(state, "").catch(() => {});
  }
}
