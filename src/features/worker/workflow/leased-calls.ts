/** Sends the step commands that need the job's lease. They wait through outages, and throw `lease_lost` without it. */

import { isUncertain } from "../../../core/engine/connection-errors.ts";
import { readStopCause } from "../../job/job-marks.ts";
import { cancelledError, stopOf } from "../../job/stop-cause.ts";
import type { Status } from "../../steps/hosting.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { leaseLost } from "../calls/lease-end.ts";
import type { WorkflowParts } from "./workflow-parts.ts";

/** Makes an idempotent call, and passes on a cancellation that its reply reports. */
export async function callWithLease<Reply extends Pick<Status, "cancel">>(
  worker: WorkflowParts,
  attempt: Attempt,
  send: () => Promise<Reply | "gone" | "lost">,
): Promise<Reply> {
  if (attempt.phase !== "running") throw leaseLost();
  const sendHeld = async (): Promise<Reply> => {
    if (attempt.outputRepair !== undefined) await attempt.outputRepair;
    const reply = await send();
    if (typeof reply === "string") throw leaseLost();
    return reply;
  };
  const reply = await worker.calls.retryingUntimed(attempt, sendHeld);
  const reason = reply.cancel;
  if (reason === undefined) return reply;
  const known = attempt.workflow?.cancelReason;
  const readCause = () => readStopCause(worker.engine, worker.placeOf(attempt), reason);
  const cause = known === undefined ? await worker.calls.retryingUntimed(attempt, readCause) : stopOf(known).cause;
  worker.timeLimits.cancel(attempt, cancelledError({ reason, cause }));
  return reply;
}

/**
 * Makes a call that ends the lease, and drops the attempt if it does. Returns false if the server kept the job active.
 *
 * A call whose reply was lost is sent again. If the server then rejects it, either the first one succeeded or the job
 * has stalled. Both mean that this worker is done with it, so that counts as released.
 */
export async function releaseLease(
  worker: WorkflowParts,
  attempt: Attempt,
  send: () => Promise<boolean | "lost">,
): Promise<boolean> {
  const { lease } = attempt;
  if (attempt.output?.pending !== undefined) await attempt.output.pending;
  if (attempt.phase !== "running") throw leaseLost();
  let mayBeReleased = false;
  const isReleased = await worker.calls.retryingUntimed(attempt, async () => {
    if (attempt.outputRepair !== undefined) await attempt.outputRepair;
    lease.setReleasing(true);
    const reply = await send().catch((error: unknown) => {
      mayBeReleased ||= isUncertain(error);
      lease.setReleasing(mayBeReleased);
      throw error;
    });
    const hasEnded = reply === true || (reply === "lost" && mayBeReleased);
    lease.setReleasing(hasEnded);
    if (reply === "lost" && !mayBeReleased) throw leaseLost();
    return hasEnded;
  });
  if (isReleased) worker.ender.drop(attempt);
  return isReleased;
}
