/** Reads the journal of a job that is about to be retried. */

import type { Engine } from "../../../core/engine/engine.ts";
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
