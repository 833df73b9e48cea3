/**
 * How far a replay has come through the steps that were stored when its run began.
 *
 * Each stored step names the outcome after which it was first called. Unchanged code calls it again once it has
 * received that outcome, so from then on the step is expected.
 */

import { SetMap } from "../../../core/support/set-map.ts";
import {
  byStart,
  CLEAN_UP_WAIT,
  cancelOrderOf,
  internalName,
  mayNeedUndo,
  owesUndo,
  type StepJournal,
} from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { isStale } from "../repair/reopen-state.ts";

/** The position of one run. */
export class ReplayPosition {
  /** The stored steps that the handler has not called. */
  readonly uncalled: Map<string, StepEntry>;
  /** Those that it should have called by now. */
  readonly expected: Map<string, StepEntry> = new Map();
  /** The races that have a stored step in a branch. A race itself is stored only once it is decided. */
  readonly begunRaces: Set<string> = new Set();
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
  readonly #journal: StepJournal;
  /** The steps that become expected, by the outcome that leads to them. */
  readonly #successors = new SetMap<number, string>();
  /** The number of uncalled steps by the outcome after which they were first called. */
  readonly #followers = new Map<number, number>();
  /** The outcomes after which parallel branches called their steps at different times. */
  readonly #staggered = new Set<number>();
  /** The steps that have a running child or owe an undo, by their race. */
  readonly #unfinished = new SetMap<string, string>();
  /** The uncalled outcomes that unchanged code comes to, in their order. Only a replay that is behind needs them. */
  #ahead: Map<string, StepEntry> | undefined;
  #storedOrders = 0;
  #wasWaiting = false;
  /** How many stored outcomes of undos have not been delivered. The code before an undo has run. */
  #undosLeft = 0;
  #latestOrder = 0;

  constructor(journal: StepJournal) {
    this.#journal = journal;
    this.cancelOrder = cancelOrderOf(journal);
    this.uncalled = new Map(journal.entries);
    const reopenedAt = firstMissingOrder(journal);
    for (const [name, entry] of journal.entries) {
      const { kind, order } = entry;
      if (entry.staggered === true) this.#staggered.add(entry.after);
      // A race stays decided when a retry reopens a step of its winner. The replay calls the race and its undos only
      // once that step has run again. If they were expected before, the step could never start, and the job would be
      // blocked.
      const mayFollowRetry = entry.after >= reopenedAt && (kind === "race" || entry.lostTo !== undefined);
      if (!mayFollowRetry && isAlwaysReplayed(journal, name, entry)) this.#noteSuccessor(name, entry);
      this.#noteBranch(name, entry);
      this.#storedOrders = Math.max(this.#storedOrders, order ?? 0);
      if (isCalledByHandler(journal, entry)) this.#follow(entry, 1);
      if (order === undefined) this.#wasWaiting ||= entry.lost !== true;
      else if (kind === "undo") this.#undosLeft += 1;
      else this.outcomesLeft += 1;
    }
    this.#wasWaiting ||= journal.fields.get(FIELD.handedOver) === String(this.#storedOrders);
    this.isReplaying = journal.entries.size > 0 || this.#wasWaiting;
  }

  /** The expected step that was first called earliest. */
  get nextExpected(): [string, StepEntry] | undefined {
    return [...this.expected].sort(([, a], [, b]) => byStart(a, b))[0];
  }

  /**
   * Whether the replay has received no outcome, and has stored steps ahead. In version 0, children that ended before
   * the first step have no entry, and their replay must not get one, because it would count as a new outcome.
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

  /** Whether an earlier run saw the handler await something other than a step before a step that is expected now. */
  get hasPauseAhead(): boolean {
    return [...this.expected.values()].some(({ delayed, staggered }) => delayed === true || staggered === true);
  }

  /** Whether a step that may need its undo is still uncalled. */
  get lacksUndo(): boolean {
    return [...this.uncalled.values()].some(mayNeedUndo);
  }

  /** The outcome after which an earlier run began a race, which a deploy may have put new steps in front of. */
  startOfRace(name: string): number {
    let first = Infinity;
    for (const { branch, after } of this.uncalled.values()) {
      if (branch?.startsWith(`{${name}}`) === true) first = Math.min(first, after);
    }
    return first;
  }

  /**
   * The uncalled steps that the losers of a race began before it ended, and that have a running child or owe an undo.
   */
  leftByLosers(race: string, winner: string): string[] {
    const lateFrom = this.#journal.entries.get(race)?.stoppedAfter ?? Infinity;
    return [...(this.#unfinished.get(race) ?? [])].filter((name) => {
      const entry = this.uncalled.get(name);
      return entry !== undefined && entry.branch !== `{${race}}${winner}` && entry.after < lateFrom;
    });
  }

  /** Returns a stored step that was uncalled, and stops expecting it. */
  take(name: string): StepEntry | undefined {
    const entry = this.uncalled.get(name);
    if (entry === undefined) return undefined;
    this.uncalled.delete(name);
    this.expected.delete(name);
    this.#ahead?.delete(name);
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

  /**
   * Whether this outcome would mislead a handler that has skipped an earlier one. The skipped step may have won a race
   * against this one, or one of them is a rollback and the other has an undo.
   */
  wouldMislead({ kind, undo, after, order = 0 }: StepEntry): boolean {
    this.#ahead ??= new Map(
      [...this.expected.keys(), ...[...this.#successors.values()].flatMap((names) => [...names])]
        .flatMap((name) => {
          const entry = this.uncalled.get(name);
          return entry?.order !== undefined && isCalledByHandler(this.#journal, entry) ? [[name, entry] as const] : [];
        })
        .sort(([, a], [, b]) => (a.order ?? 0) - (b.order ?? 0)),
    );
    for (const skipped of this.#ahead.values()) {
      const endedAt = skipped.order ?? 0;
      if (endedAt >= order) return false;
      const crossesRollback =
        kind === "rollback" ? skipped.undo === true : undo === true && skipped.kind === "rollback";
      if (after < endedAt || crossesRollback) return true;
    }
    return false;
  }

  noteDelivered({ kind, order = 0 }: StepEntry): void {
    const isStored = order <= this.#storedOrders;
    for (const name of this.#successors.get(order) ?? []) this.expect(name);
    this.#latestOrder = order;
    this.lastOrder = Math.max(this.lastOrder, order);
    if (isStored && kind === "undo") this.#undosLeft -= 1;
    else if (isStored) this.outcomesLeft -= 1;
    this.isReplaying = isStored && (this.outcomesLeft + this.#undosLeft > 0 || this.#wasWaiting);
    if (!isStored) this.onNewOutcome?.();
  }

  /** Expects a stored step until it is called. */
  expect(name: string): void {
    const entry = this.uncalled.get(name);
    if (entry !== undefined) this.expected.set(name, entry);
  }

  #noteSuccessor(name: string, { after }: StepEntry): void {
    if (after === 0) this.expect(name);
    else this.#successors.add(after, name);
  }

  #noteBranch(name: string, entry: StepEntry): void {
    const { branch, state, child } = entry;
    if (branch === undefined) return;
    const race = branch.slice(1, branch.indexOf("}"));
    this.begunRaces.add(race);
    if (isStale(this.#journal, entry)) return;
    if (!owesUndo(this.#journal, name) && (state !== "waiting" || child === undefined)) return;
    this.#unfinished.add(race, name);
  }

  #hasFollowers(order: number): boolean {
    return (this.#followers.get(order) ?? 0) > 0;
  }

  #follow({ after }: StepEntry, by: 1 | -1): void {
    this.#followers.set(after, (this.#followers.get(after) ?? 0) + by);
  }
}

/** Whether the handler's own code calls a stored step again. The engine calls undos, and a race once it is decided. */
function isCalledByHandler(journal: StepJournal, entry: StepEntry): boolean {
  return entry.kind !== "undo" && entry.kind !== "race" && !isStale(journal, entry);
}

/** Outcomes are numbered without gaps, until a retry takes one back. */
function firstMissingOrder({ entries }: StepJournal): number {
  const orders = new Set([...entries.values()].map(({ order }) => order));
  let order = 1;
  while (orders.has(order)) order += 1;
  return order;
}

/** Whether every replay of unchanged code comes to a stored step, unlike those that only the job's end calls for. */
function isAlwaysReplayed(journal: StepJournal, name: string, entry: StepEntry): boolean {
  if (entry.optional === true || isStale(journal, entry)) return false;
  if (entry.kind === "undo") return entry.lostTo !== undefined;
  return !name.startsWith(internalName("children", CLEAN_UP_WAIT));
}
