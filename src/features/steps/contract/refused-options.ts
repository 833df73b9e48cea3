/**
 * Finds the options that block a workflow instead of failing it: a time with two readings, and `idempotencyKey`.
 *
 * A workflow in progress can meet one after a deploy, and only another deploy can correct it. If its step threw, the
 * workflow would undo work that is sound.
 */

import { type EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { type FlowJob, splitOptions } from "../../flow/add/flow-literal.ts";
import { assertJobOptions } from "../../job/job-options.ts";

/** Whether `error` rejects such an option. */
export function isRefusedOption(error: unknown): error is EchoMQError {
  if (isEchoMQError(error, "unknown_option")) return String(error.details["option"]).startsWith("idempotencyKey");
  return isEchoMQError(error, "invalid_option") && error.details["isAmbiguous"] === true;
}

/** Returns the error for such an option of these jobs or their descendants. Other faults are left to the add. */
export function refusalInJobs(roots: readonly FlowJob[]): EchoMQError | undefined {
  const jobs = new Set<FlowJob | undefined>(roots);
  try {
    for (const job of jobs) {
      if (job?.opts !== undefined) assertJobOptions(splitOptions(job.opts).options ?? {});
      for (const child of job?.children ?? []) jobs.add(child);
    }
  } catch (error) {
    if (isRefusedOption(error)) return error;
  }
  return undefined;
}
