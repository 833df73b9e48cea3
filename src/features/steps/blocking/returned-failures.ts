/**
 * Keeps an ordinary returned failure from running undos (docs/guide/workflow-failures.md).
 *
 * `attempts` on a step and `ifExhausted: "dead"` are decisions about thrown errors. A webhook's 410 that a last step
 * returns, perhaps by accident, must not refund a shipped order. So where such a failure would end a step or a job that
 * has something to undo, it blocks the job as an error that needs a deploy does.
 */

import { isRejection } from "../../../core/support/rejection.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { errorsIn } from "../../../protocol/inner-errors.ts";
import { memberOf } from "../../../protocol/member-of.ts";
import { wasReturned } from "../../retry/returned-failure.ts";
import type { StepJournal } from "../journal/journal.ts";
import type { StepEntry, StepError } from "../journal/step-entry.ts";
import { restoredError } from "../journal/step-errors.ts";
import { wouldUndo } from "./giving-up.ts";

/** Returns the ending of a last attempt, with an error that blocks the job in place of a returned failure. */
export function blockingIfReturned<Ending extends object>(
  ending: Ending,
  journal: StepJournal,
): Ending | { readonly error: EchoMQError } {
  if (!("error" in ending) || !wasReturned(ending.error) || !wouldUndo(journal)) return ending;
  const { error } = ending;
  const { cause, details } = isEchoMQError(error, "returned_failure") ? error : { cause: error, details: {} };
  const options = { cause, details: { ...details, needsDeploy: true } };
  return { error: new EchoMQError("returned_failure", causeText(error), options) };
}

/** Whether a call must wait for an operator, because its child has died of a returned failure. */
export function blocksForReturned(name: string, { state, failures }: StepEntry<"call">, journal: StepJournal): boolean {
  const error = state === "failed" ? failures?.at(-1)?.error : undefined;
  return diedOfReturned(error) && wouldUndoBesides(journal, (other) => other === name);
}

/** Whether a required child of `context.children` must not end the job if it dies of a returned failure. */
export function outlivesReturned(journal: StepJournal): boolean {
  return wouldUndoBesides(journal, (_, { kind }) => kind === "children");
}

/**
 * A child that has missed its deadline also reports its last failure, but the deadline is a decision. One that was
 * rejected because of a lost part counts too.
 */
export function diedOfReturned(error: StepError | undefined): boolean {
  if (isRejection(error)) return wrapsLoss(error);
  return (error?.code === "returned_failure" || error?.code === "step_failed") && wasReturned(restoredError(error));
}

function wrapsLoss(error: StepError | undefined): boolean {
  return errorsIn(error).some((inner) => inner !== error && memberOf(inner, "code") === "value_lost");
}

function wouldUndoBesides(journal: StepJournal, isLeftOut: (name: string, entry: StepEntry) => boolean): boolean {
  const entries = new Map([...journal.entries].filter(([name, entry]) => !isLeftOut(name, entry)));
  return wouldUndo({ ...journal, entries });
}
