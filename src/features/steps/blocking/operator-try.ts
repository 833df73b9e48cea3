/** What an operator's try does to a job that an error has blocked. */

import { type Change, type StepJournal, setFields, updateWaiting } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { awaitsRetry, type StepEntry } from "../journal/step-entry.ts";
import { applyToBlock, readBlock } from "./block-state.ts";

/** What an operator has asked for: every try, or only the end of backoffs, which resumes no tries that have stopped. */
export type Resumption = "try" | "backoff";

/**
 * Returns what an operator has asked of a failing job since its last run. The count of tries is compared, because a
 * worker of an older release may have taken the request itself.
 */
export function resumptionOf(journal: StepJournal): Resumption | undefined {
  const { failing, operatorTries = 0, operatorTriesSeen } = readBlock(journal);
  if (failing === undefined) return undefined;
  if (operatorTriesSeen !== operatorTries) return "try";
  return journal.fields.has(FIELD.backoffEnd) ? "backoff" : undefined;
}

/**
 * Updates `journal`, and returns the changes to store in order. Only tries that have stopped get a new day. If every
 * retry extended it, they would go on unnoticed after the provider has forgotten the key.
 */
export function resume(journal: StepJournal, how: Resumption, now: number): Change[] {
  const changes = updateWaiting(journal, (entry) => (entry.lost === true ? entry : resumedStep(entry, how, now)));
  changes.push(...setFields(journal, [[FIELD.backoffEnd, ""]]));
  return how === "try" ? [...changes, ...applyToBlock(journal, { type: "try_begun", now })] : changes;
}

function resumedStep(entry: StepEntry, how: Resumption, now: number): StepEntry {
  const { kind, exhausted, stopped, triesUntil = Infinity } = entry;
  const isDue = stopped === undefined ? awaitsRetry(entry) && (how === "backoff" || exhausted === true) : how === "try";
  const isRenewed = how === "try" && (stopped !== undefined || now >= triesUntil);
  if (!isDue) return isRenewed ? { ...entry, triesUntil: undefined } : entry;
  // The `failures` of a call make its next run retry the child. Its `dueAt` is its deadline.
  if (kind === "call") return { ...entry, stopped: undefined };
  if (!isRenewed) return { ...entry, dueAt: now };
  return { ...entry, dueAt: now, stopped: undefined, triesUntil: undefined, crashes: undefined };
}
