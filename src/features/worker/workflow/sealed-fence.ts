/**
 * Keeps workers of 0.12.0 from a job whose replay depends on an encrypted error.
 *
 * They would pass the handler a placeholder, and a `catch` block could take another branch. So for as long as that can
 * happen, the job's lowest version is stored with an offset, and those workers leave it blocked for another one.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Change } from "../../steps/editing.ts";
import { isEntryField, offsetVersion, withoutOffset } from "../../steps/hosting.ts";
import { entryField, FIELD, parseEntry, type StepEntry, type StepJournal } from "../../steps/reading.ts";

/** The fence of one attempt's journal. Only the stored field has the offset, never the journal in memory. */
export class SealedFence {
  readonly #isEncrypted: (queue?: string) => boolean;
  /** The fields that need the fence. */
  readonly #causes = new Set<Bytes>();
  #isStored = false;
  #lowest = "";
  #startedOn = "";

  /** @param isEncrypted answers for the job's own queue, or for that of a child. */
  constructor(isEncrypted: (queue?: string) => boolean) {
    this.#isEncrypted = isEncrypted;
  }

  /** Takes the offset out of a journal that was just read. */
  load({ fields, entries }: StepJournal): void {
    const stored = fields.get(FIELD.lowestVersion) ?? "";
    this.#lowest = withoutOffset(stored);
    this.#startedOn = fields.get(FIELD.startedOn) ?? "";
    this.#isStored = this.#lowest !== stored;
    if (this.#isStored) fields.set(FIELD.lowestVersion, this.#lowest);
    // The codec of a child's queue may be unknown until the handler calls it, so a stored fence is trusted.
    const isEncrypted = (queue?: string) => (queue !== undefined && this.#isStored) || this.#isEncrypted(queue);
    for (const [name, entry] of entries) this.#note(entryField(name), needsFence(entry, isEncrypted));
    this.#note(FIELD.dying, fields.has(FIELD.dying) && this.#isEncrypted());
  }

  /** Returns the changes of one write, with the one that sets or lifts the fence. */
  addTo(changes: Change[]): Change[] {
    let hasVersion = false;
    for (const [field, value] of changes) {
      if (field === FIELD.lowestVersion) [this.#lowest, hasVersion] = [value, true];
      else if (field === FIELD.startedOn) this.#startedOn = value;
      else if (field === FIELD.dying) this.#note(field, value !== "" && this.#isEncrypted());
      else if (isEntryField(field))
        this.#note(field, MAY_NEED_FENCE.test(value) && needsFence(parseEntry(field, value), this.#isEncrypted));
    }
    const isNeeded = this.#causes.size > 0;
    if (isNeeded === this.#isStored && !(isNeeded && hasVersion)) return changes;
    this.#isStored = isNeeded;
    const value = isNeeded ? offsetVersion(this.#lowest || this.#startedOn || "0") : this.#lowest;
    return [...changes.filter(([field]) => field !== FIELD.lowestVersion), [FIELD.lowestVersion, value]];
  }

  #note(field: Bytes, isCause: boolean): void {
    if (isCause) this.#causes.add(field);
    else this.#causes.delete(field);
  }
}

/** Spares most steps from being parsed. It reads only the header. */
const MAY_NEED_FENCE = /^[^\n]*"state":"(?:failed|waiting)"/;

/** A running child counts, because any worker may be the one that receives its error. */
function needsFence({ state, child }: StepEntry, isEncrypted: (queue?: string) => boolean): boolean {
  if (state === "failed") return isEncrypted();
  return state === "waiting" && child !== undefined && isEncrypted(child.queueName);
}
