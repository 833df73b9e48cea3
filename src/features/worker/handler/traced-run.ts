/**
 * Runs a handler in a span that excludes the acknowledgement. If tracing throws, the handler runs without a span.
 */

import { captureContext } from "../../../core/engine/context-ports.ts";
import { isThenable } from "../../../core/support/thenable.ts";
import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import type { RunSpan, TracedRunEnd } from "../../job/telemetry.ts";
import { isStoppedProgram, rethrowJudged } from "../../retry/stopped-program.ts";
import type { Attempt, AttemptSpan } from "../attempt/attempt.ts";
import { controlOfThrown, type Ending } from "../settlement/decide-settlement.ts";
import { decidedEnding } from "../settlement/decided-ending.ts";

/** Makes the current async context that of the attempt's span. In a sandbox, the worker begins and ends that span. */
export function adoptSpan(attempt: Pick<Attempt, "span">): void {
  attempt.span = { enter: captureContext() };
}

/** Calls `handler` exactly once and passes on its result or error. */
export function tracedRun(begin: () => RunSpan | undefined, handler: () => unknown, attempt: Attempt): unknown {
  const span = unlessThrown(begin);
  if (span === undefined) return handler();
  const own: AttemptSpan = {};
  attempt.span = own;
  const end = (ending: Ending) => {
    if (own.end !== undefined) unlessThrown(() => span.end(spanEndOf(attempt, ending)));
    own.end = undefined;
  };
  const threw = (error: unknown) => end({ error });
  own.end = threw;
  const returned = () => end({ value: undefined });
  let result: unknown;
  let hasBegun = false;
  const begun = () => {
    hasBegun = true;
    own.enter = captureContext();
    return handler();
  };
  try {
    result = span.run(begun);
    // Convert thenables once, so that `then` is not called twice.
    if (isThenable(result) && !(result instanceof Promise)) result = Promise.resolve(result);
  } catch (error) {
    if (hasBegun && isStoppedProgram(error)) result = rethrowJudged(attempt.run.context)(error);
    else {
      threw(error);
      if (!hasBegun) return handler();
      throw error;
    }
  }
  if (!(result instanceof Promise)) {
    returned();
    return result;
  }
  const judged = result.catch(rethrowJudged(attempt.run.context));
  judged.then(returned, threw);
  return judged;
}

function spanEndOf(attempt: Attempt, ending: Ending): TracedRunEnd {
  const decided = decidedEnding(attempt, ending, attempt.run.stopReason);
  if ("value" in decided) return { outcome: "returned", error: undefined };
  const { kind = "unrecoverable" } = controlOfThrown(decided.error) ?? {};
  return { outcome: kind === "unrecoverable" ? "threw" : "put-off", error: decided.error };
}
