/**
 * A run's view of its journal: matches calls with stored steps, enforces the limits and numbers the outcomes.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import {
  type Change,
  counterOf,
  entryChange,
  JOURNAL_BYTES_MAX,
  type Journal,
  STEPS_MAX,
  type StepEntry,
} from "./journal.ts";
import type { StepCall } from "./step-call.ts";
import { invalidStep } from "./step-errors.ts";

/** The bookkeeping of one run. */
export class StepLedger {
  readonly #stored: Map<string, StepEntry>;
  readonly #epoch: number | undefined;
  #count: number;
  #bytes: number;
  #lastOrder = 0;

  constructor(journal: Journal) {
    this.#stored = journal.entries;
    this.#epoch = counterOf(journal, "epoch") || undefined;
    this.#count = journal.entries.size;
    this.#bytes = journal.bytes;
    for (const { order = 0 } of journal.entries.values()) this.#lastOrder = Math.max(this.#lastOrder, order);
  }

  /**
   * Gives a call its stored entry, or makes room for a new one. Limits are checked before a step starts, so that a
   * result is never dropped for lack of room.
   *
   * @throws EchoMQError `invalid_step`, `step_limit`.
   */
  admit(call: StepCall, now: number): void {
    const { name, entry } = call;
    const stored = this.#stored.get(name);
    if (stored !== undefined) {
      if (stored.kind !== entry.kind) {
        throw invalidStep(name, `is stored as step.${stored.kind}, but was called as step.${entry.kind}. Rename it.`);
      }
      this.#stored.delete(name);
      call.entry = stored;
      call.isStored = true;
      return;
    }
    if (this.#count >= STEPS_MAX || this.#bytes >= JOURNAL_BYTES_MAX) {
      const limit = this.#count >= STEPS_MAX ? `${STEPS_MAX} steps` : `${JOURNAL_BYTES_MAX} bytes`;
      const message = `Step ${quote(name)} was not started, because the job has reached its limit of ${limit}. Use step.restart or child jobs.`;
      throw new EchoMQError("step_limit", message, { details: { step: name, steps: this.#count, bytes: this.#bytes } });
    }
    this.#count += 1;
    call.entry = { ...entry, epoch: this.#epoch, startedAt: now };
  }

  /** Updates a step, and returns the change to store. An outcome gets the next position in the order. */
  update(call: StepCall, entry: StepEntry, now: number): Change {
    if (call.isStored) this.#bytes -= sizeOf(entryChange(call.name, call.entry));
    call.entry = entry.state === "waiting" ? entry : { ...entry, order: ++this.#lastOrder, finishedAt: now };
    call.isStored = true;
    const change = entryChange(call.name, call.entry);
    this.#bytes += sizeOf(change);
    return change;
  }
}

function sizeOf([field, value]: Change): number {
  return field.length + value.length;
}
