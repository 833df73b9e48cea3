/**
 * Decides what a retry does with one job, from its marks and its journal. It reads and changes nothing.
 *
 * A bulk retry skips a job wherever going on could repeat or contradict work. A single retry goes ahead, unless it is
 * unknown whether an effect has been undone, or the job is over. The server checks the job's state when it applies the
 * decision.
 */

import type { RetryRequest } from "../job/job-arguments.ts";
import { isEnding, type JobMarks } from "../job/job-marks.ts";
import {
  discarded,
  discardRolledBack,
  hasFailedCleanUp,
  isForRollback,
  undoOf,
  wasUndoneAtDeath,
} from "../steps/editing.ts";
import { FIELD, isOver, mayHaveRolledBack, mayNeedUndo, owesUndo, type StepJournal } from "../steps/reading.ts";

/** What the decision depends on. */
export interface RetriedJob {
  readonly marks: JobMarks;
  readonly isBlocked: boolean;
  /** An error has blocked it, and not a mismatch with the code. */
  readonly isFailing?: boolean;
  /** An ancestor has given up on it. */
  readonly isGivenUp?: boolean;
  /** `undefined` for a job without steps. */
  readonly journal: StepJournal | undefined;
}

/** A bulk retry, perhaps from a step, `retryFlow`, or the options of a single retry. */
export type RetryKind =
  "bulk" | { readonly bulkFrom: string } | "flow" | Pick<RetryRequest, "state" | "fromStep" | "cleanUp">;

/** What the retry does. */
export type RetryDecision =
  /** The job runs again. Its failed and undone steps are repeated, and the others keep their results. */
  | { readonly action: "continue" }
  /** A job that keeps failing is tried now, even if its tries have stopped. */
  | { readonly action: "resume" }
  /** The job runs again from a step. `unblock` does that for a blocked job, which is not dead. */
  | { readonly action: "rerun" | "unblock"; readonly fromStep: string }
  /** Only the undos and clean-up steps that failed run again, and the job dies again. */
  | { readonly action: "repeat_clean_up" }
  /** `retryFlow` does not requeue it. Its parent's retry runs it, replaces it or does without it. */
  | { readonly action: "leave_to_parent" }
  /** A bulk retry leaves it dead. */
  | {
      readonly action: "skip";
      readonly reason: "cancelled" | "clean_up_failed" | "failed_rerun" | "no_step" | "rejected" | "rolled_back";
    }
  /** A single retry throws, and changes nothing. */
  | {
      readonly action: "refuse";
      readonly reason: "clean_up_failed" | "failed_rerun" | "no_failed_clean_up" | "blocked_while_ending" | "over";
    }
  | { readonly action: "refuse"; readonly reason: "undo_in_doubt"; readonly step: string; readonly isRerun?: true };

/** Decides for the job itself. A bulk retry also asks for its relatives, in `retry/retry-skips.ts`. */
export function decideRetry(job: RetriedJob, kind: RetryKind): RetryDecision {
  if (kind === "bulk") return decideBulk(job);
  if (kind === "flow") return decideInFlow(job);
  if ("bulkFrom" in kind) return decideBulkFrom(job, kind.bulkFrom);
  if (kind.fromStep !== undefined) return decideFromStep(job, kind.fromStep);
  const { marks, journal } = job;
  const hasFailed = marks.status === "clean_up_failed";
  if (kind.cleanUp === true) {
    const isNeedless = marks.state === "dead" && !hasFailed;
    return isNeedless ? { action: "refuse", reason: "no_failed_clean_up" } : { action: "repeat_clean_up" };
  }
  if (kind.state === "dead" && isFailedRerun(job)) return { action: "refuse", reason: "failed_rerun" };
  if (kind.state === "dead" && job.isFailing === true) return { action: "resume" };
  if (kind.state !== "dead" || journal === undefined) return { action: "continue" };
  if (!hasFailed)
    return marks.state === "dead" && isOver(journal) ? { action: "refuse", reason: "over" } : { action: "continue" };
  // Without undos, the step that failed is the clean-up step, and a plain retry repeats that.
  const isOwnCleanUp = journal.fields.has(FIELD.cleanUpProblem) && ![...journal.entries.values()].some(mayNeedUndo);
  return isOwnCleanUp ? { action: "repeat_clean_up" } : { action: "refuse", reason: "clean_up_failed" };
}

/** Whether it had completed, and has died in a rerun. Repeating its clean-up would undo the run that completed. */
function isFailedRerun({ marks, journal }: RetriedJob): boolean {
  return marks.status === "clean_up_failed" && journal?.fields.has(FIELD.keptUpTo) === true;
}

function decideBulk(job: RetriedJob): RetryDecision {
  if (isFailedRerun(job)) return { action: "skip", reason: "failed_rerun" };
  const { journal } = job;
  const { status } = job.marks;
  if (status === "cancelled" || status === "clean_up_failed") return { action: "skip", reason: status };
  if (journal === undefined) return { action: "continue" };
  if (hasFailedCleanUp(journal)) return { action: "skip", reason: "clean_up_failed" };
  if (journal.fields.has(FIELD.rejected)) return { action: "skip", reason: "rejected" };
  return mayHaveRolledBack(journal) ? { action: "skip", reason: "rolled_back" } : { action: "continue" };
}

/**
 * Skips what a single retry from that step refuses. Only a caller who names a job can override its cancellation, or say
 * that its failed undo was done by hand.
 */
function decideBulkFrom(job: RetriedJob, fromStep: string): RetryDecision {
  const plain = decideBulk(job);
  if (job.marks.userReason !== undefined || job.marks.status === "cancelled")
    return { action: "skip", reason: "cancelled" };
  if (plain.action === "skip" && plain.reason === "clean_up_failed") return plain;
  if (job.journal?.entries.has(fromStep) !== true) return { action: "skip", reason: "no_step" };
  const single = decideFromStep(job, fromStep);
  return single.action === "refuse" ? { action: "skip", reason: "clean_up_failed" } : single;
}

function decideInFlow(job: RetriedJob): RetryDecision {
  if (isFailedRerun(job)) return { action: "refuse", reason: "failed_rerun" };
  // That does none of the job's work, and its parent's clean-up cannot succeed without it.
  if (job.marks.status === "clean_up_failed") return { action: "repeat_clean_up" };
  return job.isGivenUp === true ? { action: "leave_to_parent" } : decideRetry(job, { state: "dead" });
}

function decideFromStep({ marks, isBlocked, journal }: RetriedJob, fromStep: string): RetryDecision {
  // Discarding its steps would lose the undos that it is about to run.
  if (isBlocked && isEnding(marks)) return { action: "refuse", reason: "blocked_while_ending" };
  const step = journal && (isBlocked || marks.state === "dead") ? stepInDoubt(journal, fromStep) : undefined;
  const isRerun = journal?.fields.has(FIELD.keptUpTo) === true;
  if (step !== undefined) return { action: "refuse", reason: "undo_in_doubt", step, ...(isRerun && { isRerun }) };
  return { action: isBlocked ? "unblock" : "rerun", fromStep };
}

/**
 * Finds a step before `fromStep` whose effect is in doubt: its undo was interrupted and may have worked, or it was not
 * undone and would run again, because it follows a step that was.
 */
function stepInDoubt(journal: StepJournal, fromStep: string): string | undefined {
  const target = journal.entries.get(fromStep);
  if (target === undefined) return undefined;
  const redone = discarded(journal, (_, name) => name === fromStep || wasUndoneAtDeath(journal, name));
  discardRolledBack(journal, redone);
  for (const [name, { after }] of journal.entries) {
    const undo = undoOf(journal, name);
    if (!journal.fields.has(FIELD.dying) && (undo === undefined || !isForRollback(journal, undo))) continue;
    const isInDoubt = undo?.state === "waiting" || (redone.has(name) && owesUndo(journal, name));
    if (name !== fromStep && after < (target.order ?? Number.POSITIVE_INFINITY) && isInDoubt) return name;
  }
  return undefined;
}
