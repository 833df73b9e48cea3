/** Reads the journal of a job that may be retried. */

import type { Engine } from "../../../core/engine/engine.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import type { JobPlace } from "../../command/job-place.ts";
import { isUnreadableJournal, type StepJournal } from "./journal.ts";
import { readEntries } from "./journal-reader.ts";
import { StepCommands } from "./step-commands.ts";

/** A damaged journal must not stop a bulk retry, so it counts as missing. Its job runs no step, and dies again. */
export async function readIntactJournal(engine: Engine, job: JobPlace): Promise<StepJournal | undefined> {
  try {
    const read = await readEntries(new StepCommands(engine, job));
    return read === "gone" ? undefined : read.journal;
  } catch (error) {
    if (isUnreadableJournal(error)) return undefined;
    throw error;
  }
}

/**
 * Whether a job has died of a lost step, so that a retry would fail too. The `code` of its error alone does not say so:
 * lost data has the same one, and `updateData` repairs that.
 */
export async function hasLostSteps(engine: Engine, job: JobPlace, code: string | number | undefined): Promise<boolean> {
  if (code !== "folder_damaged") return false;
  const isLost = (error: unknown) => isEchoMQError(error, code);
  return await readEntries(new StepCommands(engine, job)).then(() => false, isLost);
}
