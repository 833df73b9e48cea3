/**
 * How far a replay has come through the steps that were stored when its run began.
 *
 * New code may have removed some of them, so every answer has to stay useful if they are never called.
 */

import {
  cancelOrderOf,
  endedByCancel,
  type Journal,
  mayNeedUndo,
  owesUndo,
  type StepEntry,
} from "../journal/journal.ts";
import { isStale } from "../journal/stale-steps.ts";

/**
 * What a stored step is to a replay that has yet to reach it: one with an `outcome`, the `place` at which the job was
 * waiting or was cancelled, or `cleanUp` after that.
 */
export type Role = "outcome" | "place" | "cleanUp";

/** The position of one run. */
export class ReplayPosition {
  /** The stored steps that the handler has not called. */
  readonly uncalled: Map<string, StepEntry>;
  /** Whether the code that runs now has run before. */
  isReplaying: boolean;
  /** The highest `order` that the handler has received. */
  lastOrder = 0;
  /** How many stored outcomes the handler has not received. */
  outcomesLeft = 0;
  /** The `order` at which an earlier run received the job's cancellation; `Infinity` if none did. */
  readonly cancelOrder: number;
  /** Called before the handler receives an outcome that this run has stored. */
  onNewOutcome: (() => void) | undefined;
  readonly #journal: Journal;
  /** The number of uncalled steps by the outcome after which they were first called. */
  readonly #followers = new Map<number, number>();
  /** The outcomes after which parallel branches called their steps at different times. */
  readonly #staggered = new Set<number>();
  /** The `after` of each uncalled step at which the job was. */
  readonly #places = new Map<string, number>();
  /** The steps that have a running child or owe an undo, by their race. */
  readonly #unfinished = new Map<string, string[]>();
  #storedOrders = 0;
  /** Like `lastOrder`, without the outcomes that are new in this run. */
  #lastStoredOrder = 0;
  #wasWaiting = false;
  /** How many stored outcomes of undos have not been delivered. The code before an undo has run. */
  #undosLeft = 0;
  #latestOrder = 0;
  /** The highest `after` among the called steps. An uncalled step from before that was removed from the code. */
  #passed = 0;

  constructor(journal: Journal) {
    this.#journal = journal;
    this.cancelOrder = cancelOrderOf(journal);
    this.uncalled = new Map(journal.entries);
    this.isReplaying = journal.entries.size > 0;
    for (const [name, entry] of journal.entries) {
      const { kind, order } = entry;
      if (entry.staggered === true) this.#staggered.add(entry.after);
      if (isPlace(entry) && this.#roleOf(entry) !== undefined) this.#places.set(name, entry.after);
      this.#noteUnfinished(name, entry);
      this.#storedOrders = Math.max(this.#storedOrders, order ?? 0);
      if (isCalledByHandler(journal, entry)) this.#follow(entry, 1);
      if (order === undefined) this.#wasWaiting ||= entry.lost !== true;
      else if (kind === "undo") this.#undosLeft += 1;
      else this.outcomesLeft += 1;
    }
  }

  /** Whether the replay has yet to reach a step with this role, or with any. */
  hasAhead(wanted?: Role): boolean {
    for (const entry of this.uncalled.values()) {
      const role = this.#roleOf(entry);
      if (role !== undefined && role === (wanted ?? role)) return true;
    }
    return false;
  }

  /** Returns a function that tells which kind of the steps now ahead the handler has called since. */
  watch(): () => Role | undefined {
    const steps = [...this.uncalled].map(([name, entry]) => ({ name, role: this.#roleOf(entry) }));
    const isCalled = (wanted: Role) => steps.some(({ name, role }) => role === wanted && !this.uncalled.has(name));
    return () => (["outcome", "place", "cleanUp"] as const).find(isCalled);
  }

  /**
   * Whether the replay has received no outcome, and has stored steps ahead. Children that ended before a job's first
   * step have no entry, and their replay must not get one, because it would count as a new outcome.
   */
  get isBeforeStoredSteps(): boolean {
    return this.lastOrder === 0 && this.uncalled.size > 0;
  }

  /** Whether a call that waits for its child is still uncalled. */
  get hasCallAhead(): boolean {
    return [...this.uncalled.values()].some(({ state, child }) => state === "waiting" && child !== undefined);
  }

  /** Whether a parallel branch that awaits something other than a step has yet to call a step that is due. */
  get hasSlowBranch(): boolean {
    return [...this.#staggered].some((order) => order <= this.lastOrder && this.#hasFollowers(order));
  }

  /** Whether a step that may need its undo is still uncalled. */
  get lacksUndo(): boolean {
    return this.#owed().length > 0;
  }

  /** Whether such a step may be behind one that a deploy has added. A stale step is behind a reopened one instead. */
  get seeksUndo(): boolean {
    return [...this.uncalled].some(([name, entry]) => owesUndo(this.#journal, name) && !isStale(this.#journal, entry));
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
    const since = Math.min(after, this.#lastStoredOrder);
    const isBehind = (entry: StepEntry) => entry.order !== undefined && entry.kind !== "undo" && entry.after >= since;
    return [...this.uncalled.values()].some(isBehind);
  }

  /** The outcome after which an earlier run began a race, which a deploy may have put new steps in front of. */
  startOfRace(name: string): number {
    let first = Number.POSITIVE_INFINITY;
    for (const { branch, after } of this.uncalled.values()) {
      if (branch?.startsWith(`{${name}}`) === true) first = Math.min(first, after);
    }
    return first;
  }

  /** The uncalled steps in the losing branches of a race that have a running child or owe an undo. */
  leftByLosers(race: string, winner: string): string[] {
    return (this.#unfinished.get(race) ?? []).filter((name) => {
      const entry = this.uncalled.get(name);
      return entry !== undefined && entry.branch !== `{${race}}${winner}`;
    });
  }

  /** Returns the stored step of a call, if there is one. */
  take(name: string): StepEntry | undefined {
    const entry = this.forget(name);
    if (entry !== undefined && entry.kind !== "undo" && entry.early !== true)
      this.#passed = Math.max(this.#passed, entry.after);
    return entry;
  }

  /** Stops expecting a call of a stored step. */
  forget(name: string): StepEntry | undefined {
    const entry = this.uncalled.get(name);
    if (entry === undefined) return undefined;
    this.uncalled.delete(name);
    this.#places.delete(name);
    if (isCalledByHandler(this.#journal, entry)) this.#follow(entry, -1);
    return entry;
  }

  /**
   * Whether the outcome of this step would overtake the handler's reaction to the previous one. That reaction called a
   * step the first time, and has not yet done so now, because it awaits something other than a step.
   */
  wouldOvertake({ after }: StepEntry): boolean {
    const latest = this.#latestOrder;
    return (after < latest || this.#staggered.has(latest)) && this.#hasFollowers(latest);
  }

  noteDelivered({ kind, order = 0 }: StepEntry): void {
    const isStored = order <= this.#storedOrders;
    this.#latestOrder = order;
    this.lastOrder = Math.max(this.lastOrder, order);
    if (isStored) this.#lastStoredOrder = Math.max(this.#lastStoredOrder, order);
    if (isStored && kind === "undo") this.#undosLeft -= 1;
    else if (isStored) this.outcomesLeft -= 1;
    this.isReplaying = isStored && (this.outcomesLeft + this.#undosLeft > 0 || this.#wasWaiting);
    if (!isStored) this.onNewOutcome?.();
  }

  /** `undefined` if the handler is not expected to call it any more. */
  #roleOf(entry: StepEntry): Role | undefined {
    if (entry.lost === true || !isCalledByHandler(this.#journal, entry)) return undefined;
    const { after, order = 0 } = entry;
    // Only a parallel branch gets further than a step that waits, and it has not passed the steps before that one.
    const isInOtherBranch = (place: number) => order <= place && place < this.#passed;
    const isAhead = isPlace(entry) || order > this.#passed || [...this.#places.values()].some(isInOtherBranch);
    if (!isAhead) return undefined;
    if (after >= this.cancelOrder) return "cleanUp";
    return isPlace(entry) ? "place" : "outcome";
  }

  #noteUnfinished(name: string, entry: StepEntry): void {
    const { branch, state, child } = entry;
    if (branch === undefined || isStale(this.#journal, entry)) return;
    if (!owesUndo(this.#journal, name) && (state !== "waiting" || child === undefined)) return;
    const race = branch.slice(1, branch.indexOf("}"));
    if (!this.#unfinished.has(race)) this.#unfinished.set(race, []);
    this.#unfinished.get(race)?.push(name);
  }

  #owed(): StepEntry[] {
    return [...this.uncalled.values()].filter(mayNeedUndo);
  }

  #hasFollowers(order: number): boolean {
    return (this.#followers.get(order) ?? 0) > 0;
  }

  #follow({ after }: StepEntry, by: 1 | -1): void {
    this.#followers.set(after, (this.#followers.get(after) ?? 0) + by);
  }
}

/** Whether the handler's own code calls a stored step again. The engine calls undos, and a race once it is decided. */
function isCalledByHandler(journal: Journal, entry: StepEntry): boolean {
  return entry.kind !== "undo" && entry.kind !== "race" && !isStale(journal, entry);
}

function isPlace(entry: StepEntry): boolean {
  return entry.state === "waiting" || endedByCancel(entry);
}
