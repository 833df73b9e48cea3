/**
 * The epoch of a step, which is part of its idempotency key.
 *
 * A retry raises the journal's epoch, but only the steps that it discards may get a new key. Any other unknown step may
 * have started before a crash, and its second run must be recognised as a repeat.
 */

import { bytesOf } from "../../../protocol/bytes.ts";
import { type Change, counterOf, type StepJournal } from "./journal.ts";
import { FIELD, type JournalField, PREFIX } from "./journal-fields.ts";

/** The epoch for a step that is not stored. */
export function epochFor(journal: StepJournal, name: string): number {
  const base = counterOf(journal, journal.fields.has(FIELD.baseEpoch) ? FIELD.baseEpoch : FIELD.epoch);
  return Math.max(base, counterOf(journal, fieldOf(name)));
}

/** Whether the latest retry has discarded a step. */
export function wasJustDiscarded(journal: StepJournal, name: string): boolean {
  return journal.fields.has(fieldOf(name)) && counterOf(journal, fieldOf(name)) === counterOf(journal, FIELD.epoch);
}

/** The changes that raise the journal's epoch, and leave the keys of its unknown steps alone. */
export function raisedEpoch(journal: StepJournal): Change[] {
  const epoch = counterOf(journal, FIELD.epoch);
  return [
    [FIELD.baseEpoch, journal.fields.get(FIELD.baseEpoch) ?? String(epoch)],
    [FIELD.epoch, String(epoch + 1)],
  ];
}

/** The change that gives a discarded step this epoch when it runs again. */
export function newKey(name: string, epoch: number): Change {
  return [fieldOf(name), String(epoch)];
}

function fieldOf(name: string): JournalField {
  return `${PREFIX.stepEpoch}${bytesOf(name)}`;
}
