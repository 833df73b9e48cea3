/**
 * Tells the server that a workflow which has failed before is getting further.
 *
 * Otherwise failures would add up over a workflow's life, and an early outage would leave it one attempt for
 * the rest. The server resets them only when this run suspends, because the run itself has already been told whether it
 * is the last attempt.
 */

import { type Change, entryField, isEntryField, parseEntry, type StepJournal } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";

/** Watches the writes of one run. */
export class AdvanceMark {
  readonly #token: number;
  readonly #storedSteps: ReadonlySet<string>;
  #isMarked = false;

  constructor({ entries }: StepJournal, token: number) {
    this.#token = token;
    this.#storedSteps = new Set(Array.from(entries.keys(), entryField));
  }

  /** Adds the mark to the first write that begins or ends a step. Another attempt of a stored step is no progress. */
  addTo(changes: readonly Change[]): readonly Change[] {
    if (this.#isMarked) return changes;
    this.#isMarked = changes.some(([field, value]) => {
      if (!isEntryField(field) || value === "") return false;
      return !this.#storedSteps.has(field) || parseEntry(field, value).state !== "waiting";
    });
    return this.#isMarked ? [...changes, [FIELD.advancedBy, String(this.#token)]] : changes;
  }
}
