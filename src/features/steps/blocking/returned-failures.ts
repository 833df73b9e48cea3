/**
 * Keeps an ordinary returned failure from running undos (docs/reference/workflows/blocking-rules.md, E25).
 *
 * `attempts` on a step and `ifExhausted: "dead"` are decisions about thrown errors. A webhook's 410 that a last step
 * returns, perhaps by accident, must not refund a shipped order. So where such a failure would end a step or a job that
 * has something to undo, it blocks the job as an error that needs a deploy does.
 */

import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { wasReturned } from "../../retry/returned-failure.ts";
import type { StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { restoredError } from "../journal/step-errors.ts";
import type { Ending } from "../state/step-call.ts";
import { wouldUndo } from "./giving-up.ts";

/** Returns the ending of a last attempt, with an error that blocks the job in place of a returned failure. */
export function blockingIfReturned(ending: Ending, journal: StepJournal): Ending {
  if (!("error" in ending) || !wasReturned(ending.error) || !wouldUndo(journal)) return ending;
  const { error } = ending;
  const { cause, details } = isEchoMQError(error, "returned_failure") ? error : { cause: error, details: {} };
  const options = { cause, details: { ...details, needsDeploy: true } };
  return { error: new EchoMQError("returned_failure", causeText(error), options) };
}

/** Whether a call must wait for an operator, because its child has died of a returned failure. */
export function blocksForReturned(name: string, { state, failures }: StepEntry<"call">, journal: StepJournal): boolean {
  const error = state === "failed" ? failures?.at(-1)?.error : undefined;
  // A child that has missed its deadline also reports its last failure, but the deadline is a decision.
  if (error?.code !== "returned_failure" && error?.code !== "step_failed") return false;
  const others = new Map([...journal.entries].filter(([other]) => other !== name));
  return wasReturned(restoredError(error)) && wouldUndo({ ...journal, entries: others });
}
