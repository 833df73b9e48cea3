/**
 * Keeps the `attempts` of a child's definition from undoing its callers (docs/guide/workflow-failures.md).
 *
 * Those attempts limit the child, so it dies, and a workflow that catches the error goes on without it. They say
 * nothing about the order that called it. So if the error ends the handler, the job waits for an operator instead.
 */

import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import type { StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";

/** Returns the entry of a failed call that has no outcome after all. An operator's try retries its child. */
export function stoppedCall(entry: StepEntry<"call">): StepEntry {
  return { ...entry, state: "waiting", stopped: "expired", order: undefined, finishedAt: undefined };
}

/** The latest outcome that each of the handler's own steps has followed. The engine calls the others. */
export function followedOutcomes({ entries }: StepJournal): Set<number> {
  const own = entries.values().filter(({ kind, lostTo }) => kind !== "undo" && kind !== "race" && lostTo === undefined);
  return new Set(own.map(({ after }) => after));
}

/** Returns an error that stops the job's tries, in place of that of a call to which further steps have reacted. */
export function afterReaction({ message, cause, details }: EchoMQError): EchoMQError {
  return new EchoMQError("step_failed", message, {
    cause,
    details: { ...details, needsDeploy: true, hasReaction: true },
  });
}

/** The name of that call, if `error` is from {@link afterReaction}. */
export function reactedStep(error: unknown): string | undefined {
  const { hasReaction, step } = isEchoMQError(error, "step_failed") ? error.details : {};
  return hasReaction === true ? String(step) : undefined;
}
