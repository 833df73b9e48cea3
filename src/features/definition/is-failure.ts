/** Tells the errors that are worth reporting from those that only control a job. */

import { isEchoMQError } from "../../protocol/errors.ts";
import { findStop, isInterruption } from "../steps/defining.ts";

/**
 * Whether a run that threw this has failed. It is `false` for a snooze, a rate limit, a requeue, a wait for children, a
 * cancellation, a lost lease, and a shutdown or outage that makes the job run again.
 *
 * @example
 * if (isFailure(error)) failedRuns.inc();
 */
export function isFailure(error: unknown): boolean {
  if (isEchoMQError(error, "clean_up_failed")) return true;
  return !isInterruption(error) && findStop(error, ["cancelled", "lease_lost"]) === undefined;
}
