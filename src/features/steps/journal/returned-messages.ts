/** Turns the message that a wait has received back into mail, for a retry that discards the wait. */

import { bytesOf } from "../../../protocol/bytes.ts";
import { PASSIVE_SIGN } from "../../../protocol/shared-values.ts";
import type { Change, StepJournal } from "./journal.ts";
import { FIELD, PREFIX } from "./journal-fields.ts";
import type { StepEntry } from "./step-entry.ts";

/** When a wait's message arrived. Earlier releases did not store that, so theirs get the latest possible time. */
export function arrivalOf({ sentAt, finishedAt = 0, dueAt = finishedAt }: StepEntry): number {
  return Math.floor(sentAt ?? Math.min(finishedAt, dueAt));
}

/** A wait's message in the mailbox's format. The `+` keeps it from starting a successor. */
export function storedMessageOf(wait: StepEntry): string {
  return `${PASSIVE_SIGN}${arrivalOf(wait)}\0${bytesOf(wait.message ?? "")}\0${wait.result ?? ""}`;
}

/** The change that returns a discarded step's message to the mailbox, if it has one and the retry asked for that. */
export function returnedMessage({ fields }: StepJournal, entry: StepEntry | undefined): Change[] {
  if (entry?.messageNumber === undefined || !fields.has(FIELD.redelivers)) return [];
  return [[`${PREFIX.message}${entry.messageNumber}`, storedMessageOf(entry)]];
}
