/**
 * Turns what a child job reported to its parent into the outcome of a call.
 */

import { textOf } from "../../protocol/bytes.ts";
import type { StepEntry } from "./journal.ts";
import type { ChildOutcome } from "./step-commands.ts";
import { withFailure } from "./step-errors.ts";

/** Returns the entry of a call whose child has finished. */
export function endedCall(entry: StepEntry, { isDone, value }: ChildOutcome, now: number): StepEntry {
  // A child without a result reports its ID.
  if (isDone) return { ...entry, state: "completed", result: NO_RESULT.test(value) ? undefined : value };
  const [headline = "", ...frames] = textOf(value).split("\n");
  const [, name = "Error", message = headline] = /^(\w*Error): (.*)$/.exec(headline) ?? [];
  const error = { name, message, stack: frames.length > 0 ? frames.join("\n") : undefined };
  return { ...withFailure(entry, { startedAt: entry.startedAt, finishedAt: now, error }), state: "failed" };
}

const NO_RESULT = /^JOB[0-9A-Za-z]{11}$/;
