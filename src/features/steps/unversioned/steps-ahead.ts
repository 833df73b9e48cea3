/**
 * Guesses which uncalled steps an unversioned handler will still call.
 *
 * New code may have removed some of them, so every answer has to stay useful if they are never called.
 */

import { isStale } from "../../recovery/journal/reopen-state.ts";
import { endedByCancel, mayNeedUndo, owesUndo, type StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import type { Role } from "../state/guesses.ts";
import { isCalledByHandler, type ReplayPosition } from "../state/replay-position.ts";

/** The stored steps ahead of one run. */
export class StepsAhead {
  readonly #journal: StepJournal;
  readonly #position: ReplayPosition;
  /** The steps at which the job was. */
  readonly #places: [string, StepEntry][];
  /** The highest `after` among the called steps. An uncalled step from before that was removed from the code. */
  #passed = 0;

  constructor(journal: StepJournal, position: ReplayPosition) {
    this.#journal = journal;
    this.#position = position;
    this.#places = [...position.uncalled].filter(([, entry]) => isPlace(entry) && this.#roleOf(entry) !== undefined);
  }

  /** Notes that the handler has called a stored step. */
  noteCalled({ kind, early, after }: StepEntry): void {
    if (kind !== "undo" && early !== true) this.#passed = Math.max(this.#passed, after);
  }

  /** Whether the replay has yet to reach a step with this role, or with any. */
  hasAhead(wanted?: Role): boolean {
    for (const entry of this.#position.uncalled.values()) {
      const role = this.#roleOf(entry);
      if (role !== undefined && role === (wanted ?? role)) return true;
    }
    return false;
  }

  /** Returns a function that tells which kind of the steps now ahead the handler has called since. */
  watch(): () => Role | undefined {
    const steps = [...this.#position.uncalled].map(([name, entry]) => ({ name, role: this.#roleOf(entry) }));
    const isCalled = (wanted: Role) =>
      steps.some(({ name, role }) => role === wanted && !this.#position.uncalled.has(name));
    return () => (["outcome", "place", "cleanUp"] as const).find(isCalled);
  }

  /**
   * Whether a step that owes its undo may be behind one that a deploy has added. A stale step is behind a reopened one
   * instead.
   */
  get seeksUndo(): boolean {
    return [...this.#position.uncalled].some(
      ([name, entry]) => owesUndo(this.#journal, name) && !isStale(this.#journal, entry),
    );
  }

  /** Whether a deploy may have put this step in front of such a step. A rollback can restore a wait that it passed. */
  mayHideUndo({ inserted, kind }: StepEntry): boolean {
    return inserted ?? ((kind === "wait" || kind === "sleep") && this.#owed().some(({ early }) => early));
  }

  /** Whether such a step follows from this outcome. Otherwise one that is older than the outcome may be behind it. */
  leadsToUndo({ order = 0 }: StepEntry): boolean {
    const owed = this.#owed();
    if (owed.every(({ after }) => after >= order)) return true;
    const causeOf = new Map([...this.#journal.entries.values()].map((entry) => [entry.order, entry.after]));
    return owed.some(({ after }) => {
      let cause = after;
      while (cause > order) cause = Math.min(cause - 1, causeOf.get(cause) ?? 0);
      return cause === order;
    });
  }

  /**
   * Whether a new step can be what keeps the replay from a stored outcome. It cannot if the outcomes ahead were all
   * called for before the one that led to it, because it is then the next step of another branch.
   */
  mayPrecedeOutcome({ after }: StepEntry): boolean {
    const since = Math.min(after, this.#position.lastStoredOrder);
    const isBehind = (entry: StepEntry) => entry.order !== undefined && entry.kind !== "undo" && entry.after >= since;
    return [...this.#position.uncalled.values()].some(isBehind);
  }

  /** `undefined` if the handler is not expected to call it any more. */
  #roleOf(entry: StepEntry): Role | undefined {
    if (entry.lost === true || !isCalledByHandler(this.#journal, entry)) return undefined;
    const { after, order = 0 } = entry;
    // The handler has called a later step while the one at which the job waited is still uncalled. That later step must
    // be in a parallel branch, so it does not show that the steps before the waiting one were removed.
    const isInOtherBranch = ([name, { after: place }]: [string, StepEntry]) =>
      order <= place && place < this.#passed && this.#position.uncalled.has(name);
    const isAhead = isPlace(entry) || order > this.#passed || this.#places.some(isInOtherBranch);
    if (!isAhead) return undefined;
    if (after >= this.#position.cancelOrder) return "cleanUp";
    return isPlace(entry) ? "place" : "outcome";
  }

  #owed(): StepEntry[] {
    return [...this.#position.uncalled.values()].filter(mayNeedUndo);
  }
}

function isPlace(entry: StepEntry): boolean {
  return entry.state === "waiting" || endedByCancel(entry);
}
