/** Reads a job's journal for an operator, whose changes are stored only if nothing has got in between. */

import type { Engine } from "../../core/engine/engine.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { JOURNAL_CHANGES_MAX } from "../../protocol/shared-values.ts";
import { type JobPlace, readFields } from "../command/job-place.ts";
import type { Change } from "../steps/editing.ts";
import { counterOf, FIELD, readEntries, StepCommands, type StepJournal } from "../steps/reading.ts";

/** A job's journal as an operator has read it. */
interface OpenJournal {
  readonly journal: StepJournal;
  readonly state: string;
  readonly now: number;
  /** Stores changes. Returns false instead if the job has run or changed since. */
  readonly tryAmend: (changes: readonly Change[]) => Promise<boolean>;
  /** The same, but throws `state` then. */
  readonly amend: (changes: readonly Change[]) => Promise<void>;
}

/** @throws EchoMQError `job_removed`. */
export async function openJournal(engine: Engine, job: JobPlace): Promise<OpenJournal> {
  const commands = new StepCommands(engine, job);
  const [token = "0"] = await readFields(engine, job, "attempts");
  const read = await readEntries(commands);
  if (read === "gone") throw new EchoMQError("job_removed", "The job is not stored, so nothing was changed.");
  const { journal, state, now } = read;
  const tryAmend = (changes: readonly Change[]) =>
    commands.amend(token, counterOf(journal, FIELD.writes) + 1, changes.slice(0, JOURNAL_CHANGES_MAX));
  const amend = async (changes: readonly Change[]): Promise<void> => {
    if (!(await tryAmend(changes))) throw wrongState(job, "has just run or changed. Check its steps, and try again.");
  };
  return { journal, state, now, tryAmend, amend };
}

/** Whether the job has a retry that no worker has applied. Its journal cannot be changed until then. */
export function hasRetry({ fields }: StepJournal): boolean {
  return fields.has(FIELD.from) || fields.has(FIELD.retry);
}

export function wrongState({ id }: JobPlace, problem: string): EchoMQError {
  return new EchoMQError("state", `Nothing was changed, because job ${id} ${problem}`, { details: { id } });
}
