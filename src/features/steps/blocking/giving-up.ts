/**
 * Decides whether ordinary errors may end a workflow that has no `ifExhausted`, and on which try
 * (docs/guide/workflow-failures.md).
 *
 * An outage must never run an undo, so a job that has one stays blocked. Any other gives up in the end, because one job
 * with bad data would otherwise hold its lane, its schedule and its deduplication ID forever. The answer changes as
 * steps start and commit, so it is derived from the journal each time.
 */

import { hiddenStepsText } from "../journal/hidden-steps.ts";
import { owesUndo, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { FunctionEntry, StepEntry } from "../journal/step-entry.ts";
import { readBlock } from "./block-state.ts";

/** What a workflow uses up before it gives up: the `attempts` that the user has set, or else its 22 hours of tries. */
export type RetryLimit = "attempts" | "tries";

/** A workflow, with the limit that its settings give it. Without one, errors never end it if they block it. */
export interface LimitedJob {
  readonly retryLimit?: RetryLimit | undefined;
  readonly journal: StepJournal;
}

/** Whether giving up could run an undo: the job's own, or that of a called job, which would be cancelled. */
export function wouldUndo(journal: StepJournal): boolean {
  const awaitsChildren = ({ kind, state }: StepEntry) =>
    state === "waiting" && (kind === "call" || kind === "children");
  return journal.entries.values().some(awaitsChildren) || owesAnyUndo(journal);
}

/**
 * Whether the job has an undo of its own to run, or one that a commit for other work has kept from it, which an
 * operator would have to do by hand. A failure hook reverses nothing.
 */
export function owesAnyUndo(journal: StepJournal): boolean {
  if (journal.entries.entries().some(([name, { hook }]) => hook !== true && owesUndo(journal, name))) return true;
  return hiddenStepsText(journal, Infinity) !== undefined;
}

/** The limit that holds now. A job that is already cleaning up has none, so its undos and hooks are never given up. */
export function limitOf({ retryLimit, journal }: LimitedJob): RetryLimit | undefined {
  return retryLimit === undefined || journal.fields.has(FIELD.dying) || wouldUndo(journal) ? undefined : retryLimit;
}

/** Whether a step that has used the job's attempts fails if its try at `now` does. */
export function isLastTry(job: LimitedJob, { triesUntil = Infinity }: FunctionEntry, now: number): boolean {
  const limit = limitOf(job);
  return limit === "attempts" || (limit === "tries" && now >= triesUntil);
}

/**
 * Whether an error outside steps ends the job in this run. `isSpent`: the run is on the last of the job's attempts.
 *
 * The last try is the one that was scheduled after the 22 hours. That needs no clock, so the handler, its sandbox and
 * the worker agree on it.
 */
export function isLastRun(job: LimitedJob, isSpent: boolean): boolean {
  const limit = limitOf(job);
  if (limit === undefined) return false;
  const { failing, blocked } = readBlock(job.journal);
  if (failing?.of !== "handler") return limit === "attempts" && isSpent;
  const { until = Infinity, needsDeploy } = failing;
  return needsDeploy !== true && (blocked?.retryAt ?? 0) >= until;
}
