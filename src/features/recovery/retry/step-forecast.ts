/** Says what a retry would do to each step, by applying it to a copy of the job's journal. */

import type { Engine } from "../../../core/engine/engine.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { type JobMarks, readMarks } from "../../job/job-marks.ts";
import { applyOperatorChanges, invalidStep } from "../../steps/editing.ts";
import {
  byStart,
  FIELD,
  isBlocked,
  isCommitInDoubt,
  isStale,
  owesUndo,
  publicName,
  readEntries,
  StepCommands,
  type StepEntry,
  type StepJournal,
} from "../../steps/reading.ts";

/**
 * - `repeated`: it starts anew, with a new idempotency key or child.
 * - `resumed`: it had not succeeded, and goes on with its key, child or time.
 * - `children`: a wait for children starts anew. A child runs again only if it has died or its data has changed.
 * - `kept`: the handler gets its stored outcome.
 */
export type RetryFate = "repeated" | "resumed" | "children" | "kept";

interface StepForecast {
  readonly name: string;
  readonly fate: RetryFate;
  /** It is a commit step that may have had its effect without returning, and nothing has reversed that. */
  readonly isInDoubt: boolean;
}

/** Gives `journal` the marks that the server would for this retry. */
export function markRetry({ fields }: StepJournal, { state, stopReason }: JobMarks, fromStep?: string): void {
  if (state === "dead" || state === "completed") fields.set(FIELD.retry, state);
  if (stopReason !== undefined) fields.set(FIELD.wasCancelled, stopReason);
  if (fromStep !== undefined) fields.set(FIELD.from, bytesOf(fromStep));
}

/**
 * Lists the steps by their names in the journal, in the order in which they started. Returns `undefined` unless the job
 * is finished or blocked.
 *
 * @throws EchoMQError `invalid_step` if the job has no such step.
 */
export async function forecastRetry(
  engine: Engine,
  job: JobPlace,
  fromStep?: string,
): Promise<StepForecast[] | undefined> {
  const [marks, read] = await Promise.all([readMarks(engine, job), readEntries(new StepCommands(engine, job))]);
  if (read === "gone") return undefined;
  const { journal, state } = read;
  if (state !== "dead" && state !== "completed" && !isBlocked(journal)) return undefined;
  if (fromStep !== undefined && !journal.entries.has(fromStep))
    throw invalidStep(fromStep, `is not a step of job ${job.id}. List them with getSteps.`);
  const before = [...journal.entries].filter(([, { kind, hook }]) => kind !== "undo" && hook !== true);
  const doubts = new Set(before.flatMap(([name]) => (isCommitInDoubt(journal, name) ? name : [])));
  markRetry(journal, marks, fromStep);
  applyOperatorChanges(journal);
  return before
    .sort(([, a], [, b]) => byStart(a, b))
    .map(([name, entry]) => ({ name, fate: fateOf(journal, name, entry), isInDoubt: doubts.has(name) }));
}

/** The steps of {@link forecastRetry} that run again or go on. */
export async function readRedoneSteps(engine: Engine, job: JobPlace, fromStep?: string): Promise<string[] | undefined> {
  const steps = await forecastRetry(engine, job, fromStep);
  return steps?.flatMap(({ name, fate }) => (fate === "repeated" || fate === "resumed" ? publicName(name) : []));
}

function fateOf(journal: StepJournal, name: string, { kind }: StepEntry): RetryFate {
  const entry = journal.entries.get(name);
  // The first new outcome discards what followed a reopened failure.
  if (entry === undefined || (isStale(journal, entry) && !owesUndo(journal, name)))
    return kind === "children" ? "children" : "repeated";
  return entry.state === "waiting" ? "resumed" : "kept";
}
