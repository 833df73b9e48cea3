/** Tells an operator which steps a retry with `fromStep` would run again, before anything is changed. */

import type { Engine } from "../../../core/engine/engine.ts";
import { bytesOf } from "../../../protocol/bytes.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { publicName } from "../../steps/journal/journal.ts";
import { FIELD } from "../../steps/journal/journal-fields.ts";
import { readEntries } from "../../steps/journal/journal-reader.ts";
import { StepCommands } from "../../steps/journal/step-commands.ts";
import { invalidStep } from "../../steps/step-errors.ts";
import { applyOperatorChanges } from "../journal/operator-changes.ts";

/**
 * Applies the retry to a copy of the journal, as the job's next run would. Returns the steps that it discards or
 * reopens, in the order in which they started, or `undefined` unless the job is finished or blocked.
 *
 * @throws EchoMQError `invalid_step` if the job has no such step.
 */
export async function readRedoneSteps(engine: Engine, job: JobPlace, fromStep: string): Promise<string[] | undefined> {
  const read = await readEntries(new StepCommands(engine, job));
  if (read === "gone") return undefined;
  const { journal, state } = read;
  if (state === "dead" || state === "completed") journal.fields.set(FIELD.retry, state);
  else if (!journal.fields.has(FIELD.blocked)) return undefined;
  if (!journal.entries.has(fromStep))
    throw invalidStep(fromStep, `is not a step of job ${job.id}. List them with getSteps.`);
  const before = [...journal.entries].sort(([, a], [, b]) => a.after - b.after || a.index - b.index);
  journal.fields.set(FIELD.from, bytesOf(fromStep));
  applyOperatorChanges(journal);
  const redone = before.filter(
    ([name, entry]) => entry.kind !== "undo" && journal.entries.get(name)?.state !== entry.state,
  );
  return redone.map(([name]) => publicName(name));
}
