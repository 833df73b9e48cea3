/**
 * Tells middleware and spans how a run ends, which is not always how its handler did.
 *
 * A query that takes no signal returns after the timeout, and the attempt has still failed. One that takes the signal
 * throws its own `AbortError` at a shutdown, and the job is only requeued. The rules follow decide-settlement.ts.
 */

import { EchoMQError } from "../../../protocol/errors.ts";
import { limiterDelay, ParkedError } from "../../retry/control-error.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { awaitsChildren, controlOfThrown, type Ending } from "./decide-settlement.ts";

/** The key of {@link DecidesEnding}'s method. It is registered, so that handlers can come from another package copy. */
export const DECIDE_ENDING: unique symbol = Symbol.for("echomq.decideEnding");

/** A context, as the wrapper that runs middleware uses it. */
export interface DecidesEnding {
  [DECIDE_ENDING](ending: Ending): Ending;
}

/** Returns `ending`, or the error that overrules it. In a sandbox, only the context knows the `stopReason`. */
export function decidedEnding(attempt: Attempt, ending: Ending, stopReason: EchoMQError | undefined): Ending {
  const { run, workflow, permit } = attempt;
  if (workflow?.death !== undefined) return ending;
  // The job waits for its children, even if the handler has swallowed or replaced that error, or has timed out since.
  if (awaitsChildren(attempt) && (stopReason === undefined || stopReason.code === "job_timeout"))
    return "error" in ending && ending.error instanceof ParkedError ? ending : { error: new ParkedError() };
  if (stopReason?.code === "job_timeout" && run.hasWaitedForServer)
    return { error: new EchoMQError("timeout", "The run timed out waiting for the server", { cause: stopReason }) };
  if (stopReason !== undefined && ("error" in ending || !mayComplete(attempt, stopReason)))
    return { error: stopReason };
  if ("error" in ending && controlOfThrown(ending.error) !== undefined) return ending;
  // The handler has swallowed or replaced a limiter's refusal, which makes its job wait anyway.
  const refusal = workflow?.usesSteps === true ? undefined : permit?.refusal;
  return refusal === undefined ? ending : { error: limiterDelay(refusal.ms, refusal.permit) };
}

/** Whether a handler that returns after this abort has done its job. After `stopGrace`, it is too late. */
function mayComplete({ phase, run }: Attempt, { code }: EchoMQError): boolean {
  // One that has swallowed the error of `children.run` has skipped the rest of its work.
  if (phase !== "running" || run.suspend !== undefined) return false;
  return code === "cancelled" || (code === "lease_lost" && run.context?.isWatched !== true);
}
