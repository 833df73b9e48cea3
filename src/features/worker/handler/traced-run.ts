/**
 * Runs a handler in a span that excludes the acknowledgement. If tracing throws, the handler runs without a span.
 */

import { captureContext } from "../../../core/engine/context-ports.ts";
import { isThenable } from "../../../core/support/thenable.ts";
import { type RunSpan, type TracedRunEnd, unlessThrown } from "../../job/telemetry.ts";
import type { Attempt } from "../attempt.ts";
import { controlOfThrown } from "./settlement.ts";

/** Calls `handler` exactly once and passes on its result or error. */
export function tracedRun(
  begin: () => RunSpan | undefined,
  handler: () => unknown,
  attempt: Pick<Attempt, "endSpan" | "inSpan">,
): unknown {
  const span = unlessThrown(begin);
  if (span === undefined) return handler();
  const end = (how: TracedRunEnd) => {
    if (attempt.endSpan !== undefined) unlessThrown(() => span.end(how));
    attempt.endSpan = undefined;
  };
  const threw = (error: unknown) => {
    const { kind = "unrecoverable" } = controlOfThrown(error) ?? {};
    return end({ outcome: kind === "unrecoverable" ? "threw" : "put-off", error });
  };
  attempt.endSpan = threw;
  const returned = () => end({ outcome: "returned", error: undefined });
  let result: unknown;
  let hasBegun = false;
  const begun = () => {
    hasBegun = true;
    attempt.inSpan = captureContext();
    return handler();
  };
  try {
    result = span.run(begun);
    // Convert thenables once, so that `then` is not called twice.
    if (isThenable(result) && !(result instanceof Promise)) result = Promise.resolve(result);
  } catch (error) {
    threw(error);
    if (!hasBegun) return handler();
    throw error;
  }
  if (result instanceof Promise) result.then(returned, threw);
  else returned();
  return result;
}
