/** Reads where workflows are, for lists. That takes all the headers of a journal, so every read has a budget. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { placeOf } from "../../flow/read/flow-children.ts";
import { byStart, counterOf, isUnreadableJournal, publicName, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { readOutline } from "../journal/journal-reader.ts";
import { StepCommands } from "../journal/step-commands.ts";
import { awaitsRetry, type StepEntry, type StepError, type StepKind, type StepState } from "../journal/step-entry.ts";
import { applyOperatorChanges } from "../repair/operator-changes.ts";
import { isSameStep, type RunningFunction, readActivity } from "./running-steps.ts";

/** A step that a workflow is at. */
export interface CurrentStep {
  readonly name: string;
  readonly kind: StepKind;
  readonly state: StepState;
  /** While it is `waiting`: when its sleep, timeout or backoff ends. */
  readonly dueAt: number | undefined;
  /** While it is `waiting`: the message names that it accepts, or the limiter that had no permit for it. */
  readonly for: readonly string[] | undefined;
  readonly limiter: string | undefined;
  /** How many of its attempts have failed. Present if any has, and it has not completed. */
  readonly failed?: number;
  /** When its function started, once that has run for about a second. Its `state` is `waiting` meanwhile. */
  readonly runningSince?: number;
}

/** A step or an undo that waits for its next attempt. */
export interface RetryingStep {
  readonly name: string;
  readonly kind: StepKind;
  /** How many of its attempts have failed. */
  readonly failed: number;
  /** When its backoff ends. */
  readonly dueAt: number | undefined;
}

/** Maximum steps that are listed for one job. */
const STEPS_MAX = 20;

/** Journals in flight at once. */
export const JOURNALS_AT_ONCE = 5;

/**
 * Returns the steps that a job runs or waits at, or else the one that ended last, with the journal's size. For a dead
 * job, it is the step that ended it. A missing or damaged journal has no steps. `retry` is the step whose retry is due
 * first, if any waits for one.
 */
export async function readCurrentSteps(
  engine: Engine,
  job: JobPlace,
): Promise<{ steps: CurrentStep[]; retry?: (RetryingStep & { error: StepError }) | undefined; bytes: number }> {
  try {
    const read = await readOutline(new StepCommands(engine, job), "headers");
    if (read === "gone") return { steps: [], bytes: 0 };
    const { journal, state } = read;
    applyOperatorChanges(journal);
    // The server has read what it left out, so that counts against a budget too.
    const bytes = journal.messages.reduce(
      (sum, { data }) => sum + data.length,
      journal.bytes + counterOf(journal, FIELD.omitted),
    );
    const { running } = await readActivity(engine, job, read);
    return { steps: runningFirst(currentSteps(journal, state === "dead"), running), retry: nextRetry(journal), bytes };
  } catch (error) {
    if (isUnreadableJournal(error)) return { steps: [], bytes: 0 };
    throw error;
  }
}

/** Returns the jobs that a workflow waits for at `step.call`. */
export async function readCalledJobs(engine: Engine, job: JobPlace): Promise<JobPlace[]> {
  const read = await readOutline(new StepCommands(engine, job), "headers");
  return read === "gone" ? [] : childrenIn(read.journal, "waiting");
}

/** The children of the calls in one state. */
export function childrenIn(journal: StepJournal, wanted: StepState): JobPlace[] {
  return [...journal.entries.values()].flatMap(({ state, child }) =>
    state === wanted && child !== undefined ? placeOf(child) : [],
  );
}

function nextRetry({ entries }: StepJournal): (RetryingStep & { error: StepError }) | undefined {
  const retrying = [...entries].filter(([, entry]) => awaitsRetry(entry));
  const [name = "", entry] = retrying.sort(([, a], [, b]) => (a.dueAt ?? 0) - (b.dueAt ?? 0))[0] ?? [];
  const error = entry?.failures?.at(-1)?.error;
  if (entry === undefined || error === undefined) return undefined;
  return { name: publicName(name), kind: entry.kind, failed: entry.failed ?? 1, dueAt: entry.dueAt, error };
}

function runningFirst(stored: CurrentStep[], running: readonly RunningFunction[]): CurrentStep[] {
  if (running.length === 0) return stored;
  const others = stored.filter((step) => step.state === "waiting" && !running.some((each) => isSameStep(each, step)));
  const noWait = { state: "waiting", dueAt: undefined, for: undefined, limiter: undefined } as const;
  return [...running.map((each) => ({ ...each, ...noWait })), ...others].slice(0, STEPS_MAX);
}

/**
 * Like {@link readCurrentSteps} without the running functions, for a journal to which an operator's changes have been
 * applied.
 */
export function currentSteps({ entries }: StepJournal, isDead: boolean): CurrentStep[] {
  const all = [...entries].filter(([, { lost }]) => lost !== true);
  const waiting = isDead ? [] : all.filter(([, { state, kind }]) => state === "waiting" && kind !== "race");
  if (waiting.length > 0) {
    return waiting
      .sort(([, a], [, b]) => byStart(a, b))
      .slice(0, STEPS_MAX)
      .map(stepOf);
  }
  const own = all.filter(([, { kind, lostTo }]) => kind !== "undo" && lostTo === undefined);
  const unsuccessful = isDead ? own.filter(([, { state }]) => state === "failed" || state === "cancelled") : [];
  const byEnd = (unsuccessful.length > 0 ? unsuccessful : own).sort(([, a], [, b]) => (a.order ?? 0) - (b.order ?? 0));
  return byEnd.slice(-1).map(stepOf);
}

function stepOf([name, { kind, state, ...entry }]: [string, StepEntry]): CurrentStep {
  const { dueAt, for: names, limiter }: Partial<StepEntry> = state === "waiting" ? entry : {};
  const failed = state === "completed" ? 0 : (entry.failed ?? 0);
  return { name: publicName(name), kind, state, dueAt, for: names, limiter, ...(failed > 0 && { failed }) };
}
