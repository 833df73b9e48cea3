/**
 * Keeps a job whose handler has returned from completing before the steps that nothing has awaited.
 *
 * Those are functions whose promise the handler has dropped, and all steps of an `async` callback of `forEach`. Without
 * this wait the job would have completed, so nothing that happens during it may undo the job: its undos are discarded,
 * and a cancellation only ends the wait.
 */

import type { RunParts } from "../execution/run-parts.ts";
import { counterOf, hasReturned } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { hasLost, type StepCall } from "../state/step-call.ts";
import { isBehind } from "../versions/mismatch.ts";
import { hasEffect, isLeftBehind } from "./dropped-step.ts";

/** The steps that one run waits for after its handler has returned. */
export class LeftOverSteps {
  /** The steps that have not settled. */
  readonly #open = new Set<StepCall>();
  /** Those of them that the job waits for. */
  readonly #wanted = new Set<StepCall>();
  /** Whether the latest outcome is that of such a step, so that the steps called in its turn are wanted too. */
  #isCurrent = false;
  #latest: StepCall | undefined;

  noteCalled(call: StepCall, isInTurn: boolean): void {
    this.#open.add(call);
    if (this.#isCurrent && isInTurn) this.#wanted.add(call);
  }

  noteSettled(call: StepCall): void {
    this.#open.delete(call);
    this.#isCurrent = this.#wanted.delete(call);
    this.#latest = call;
  }

  /** Resolves when the job may complete. Returns `undefined` if it may do so now. */
  wait(run: RunParts): Promise<void> | undefined {
    if (this.#open.size === 0 || run.state.cancel.reason !== undefined) return undefined;
    const isInCallback = this.#callbackTest(run);
    for (const call of this.#open) {
      const isDropped = call.entry.kind === "run" && hasEffect(call) && call.outcome.isDropped;
      if (isLeftBehind(call) && (isDropped || isInCallback(call))) this.#wanted.add(call);
    }
    return this.#wanted.size === 0 ? undefined : this.#wait(run);
  }

  async #wait({ conditions, state, outcomes, ledger, tasks }: RunParts): Promise<void> {
    // A handler that has returned before its stored steps blocks the job instead, which keeps its undos.
    await conditions.until(() => outcomes.first === undefined && !isBehind(state));
    const isOver = () => state.cancel.reason !== undefined || this.#wanted.values().every(hasLost);
    if (isOver()) return;
    const { journal } = ledger;
    const mark = hasReturned(journal) ? [] : [ledger.mark(FIELD.returned, String(counterOf(journal, FIELD.epoch)))];
    const changes = [...ledger.commitEnded(), ...mark];
    if (changes.length > 0) tasks.spawn(tasks.save(changes));
    tasks.limitLeftOvers();
    await conditions.until(isOver);
  }

  /**
   * Returns a test of whether a step belongs to a callback of `forEach`. If that loop has led to the handler's return,
   * the handler has collected its promises, and has left the rest behind on purpose.
   */
  #callbackTest({ ledger }: RunParts): (call: StepCall) => boolean {
    const byOrder = new Map(ledger.journal.entries.values().map((entry) => [entry.order, entry]));
    const collected = new Set(loopsBefore(this.#latest?.entry, byOrder));
    return ({ outcome, entry }) =>
      outcome.isAwaited && loopsBefore(entry, byOrder).some((loop) => !collected.has(loop));
  }
}

/** The loops that a step belongs to or follows from, each by the outcome after which it began. */
function* loopsBefore(step: StepEntry | undefined, byOrder: ReadonlyMap<unknown, StepEntry>): Generator<number> {
  for (let entry = step; entry !== undefined; entry = byOrder.get(entry.after)) {
    if (entry.inForEach === true) yield entry.after;
  }
}
