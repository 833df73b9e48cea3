/** The two things that a retry can do to a step, reopen it or discard it, and what follows for the steps around it. */

import { internalName, publicName, type StepJournal } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";

/** The `order` of a step that has not ended. */
export const NEVER: number = Number.POSITIVE_INFINITY;

/** Makes a function due at once, with all its attempts and a new day of tries. */
export const FRESH_TRIES = {
  failed: undefined,
  crashes: undefined,
  dueAt: undefined,
  exhausted: undefined,
  needsDeploy: undefined,
  triesUntil: undefined,
  stopped: undefined,
} as const;

export type Named = readonly [name: string, entry: StepEntry];

/** New entries by name; `undefined` discards a step. */
export type Updates = Map<string, StepEntry | undefined>;

/** Discards some steps, those that started after one of them had ended, and the undos of them all. */
export function discarded(journal: StepJournal, isStart: (entry: StepEntry, name: string) => boolean): Updates {
  const steps = [...journal.entries].filter(([, { kind }]) => kind !== "undo");
  const first = firstOrder(steps.filter(([name, entry]) => isStart(entry, name)));
  const dropped = steps.filter(([name, entry]) => isStart(entry, name) || entry.after >= first);
  return new Map(dropped.map(([name]) => [name, undefined]));
}

/**
 * No retry goes on over an undone step. If it discards a rollback, or reopens the outcome `reopenedAt` before one, the
 * steps which that rollback undid run again. A step whose undo has not succeeded keeps its result, and owes the undo.
 */
export function discardRolledBack(journal: StepJournal, updates: Updates, reopenedAt: number = NEVER): void {
  const { entries } = journal;
  const changed = [...entries].filter(([name]) => updates.has(name));
  const first = Math.min(firstOrder(changed), reopenedAt);
  const redone = new Set<string>();
  for (const name of entries.keys()) {
    const { lostTo = "" } = undoOf(journal, name) ?? {};
    const { kind, order = 0 } = entries.get(lostTo) ?? {};
    if (kind === "rollback" && order >= first && isUndone(journal, name)) redone.add(name).add(lostTo);
  }
  // A parallel rollback that stayed would not cover the new effects of these steps.
  const firstEffect = firstOrder(changed.filter(([, { undo }]) => undo === true));
  const isRedone = ({ kind, order = 0 }: StepEntry, name: string) =>
    redone.has(name) || (kind === "rollback" && order > firstEffect);
  const count = updates.size;
  for (const name of discarded(journal, isRedone).keys()) updates.set(name, undefined);
  for (const [name, entry] of entries)
    if (isForRollback(journal, entry) && entry.state !== "completed" && updates.has(entry.lostTo ?? ""))
      updates.set(name, undefined);
  if (updates.size === count) return;
  reopenLosers(journal, updates);
  discardRolledBack(journal, updates, reopenedAt);
}

/**
 * Stops expecting the steps that followed the failed undo of a rollback, a race or a late call, if the retry repeats
 * that undo. The handler may have caught its error and run steps such as a page to the operator. If the undo succeeds
 * now, the replay never comes to them, and expecting them would block unchanged code. They keep their results, because
 * the replay does come to the others.
 */
export function releaseFollowersOfUndos({ entries }: StepJournal, updates: Updates): void {
  const isRepeatedUndo = ([name, { kind, state, lostTo }]: Named) =>
    updates.has(name) && kind === "undo" && state === "failed" && lostTo !== undefined;
  const first = firstOrder([...entries].filter(isRepeatedUndo));
  for (const [name, stored] of entries) {
    const entry = updates.has(name) ? updates.get(name) : stored;
    if (entry !== undefined && entry.after >= first) updates.set(name, { ...entry, optional: true });
  }
}

/** Whether an undo ran for a rollback. */
export function isForRollback({ entries }: StepJournal, { lostTo = "" }: StepEntry): boolean {
  return entries.get(lostTo)?.kind === "rollback";
}

/** A race that is discarded is open again, and a call that is reopened has a new deadline. Their losers run again. */
export function reopenLosers(journal: StepJournal, updates: Updates): void {
  const notRolledBack = [...journal.entries].filter(([, entry]) => !isForRollback(journal, entry));
  const losers = Map.groupBy(notRolledBack, ([, { lostTo }]) => lostTo);
  for (let count = -1; count < updates.size;) {
    count = updates.size;
    // The loop also visits the names that it adds, because a loser can be a race itself.
    for (const owner of updates.keys()) {
      for (const [name, entry] of losers.get(owner) ?? []) {
        if (updates.has(name)) continue;
        if (entry.kind === "undo") updates.set(publicName(name), undefined);
        else updates.set(name, reopened(journal, name, entry));
      }
    }
    for (const name of updates.keys()) discardFollowers(journal, name, updates);
  }
}

/** Discards what followed a step that was undone for a race, in the branch that lost. That can be a race again. */
function discardFollowers(journal: StepJournal, name: string, updates: Updates): void {
  const { entries } = journal;
  const race = undoOf(journal, name)?.lostTo;
  if (race === undefined) return;
  const branches = new Set<string | undefined>();
  for (let inner = entries.get(name); inner?.branch !== undefined && !branches.has(inner.branch);) {
    branches.add(inner.branch);
    const owner = inner.branch.slice(1, inner.branch.indexOf("}"));
    inner = owner === race ? undefined : entries.get(owner);
  }
  const order = entries.get(name)?.order ?? NEVER;
  for (const [other, { kind, branch, after }] of entries) {
    if (kind !== "undo" && branches.has(branch) && after >= order) updates.set(other, undefined);
  }
}

/** A function keeps its idempotency key, a timer its deadline, and a call its child. An undone step starts anew. */
export function reopened(journal: StepJournal, name: string, entry: StepEntry): StepEntry | undefined {
  if (isUndone(journal, name)) return undefined;
  const ending = {
    order: undefined,
    finishedAt: undefined,
    lostTo: undefined,
    stopBy: undefined,
    abandoned: undefined,
    childError: undefined,
    stopped: undefined,
  };
  const open = { ...entry, ...ending, state: "waiting", result: undefined, childCompleted: undefined } as const;
  if (entry.kind === "run" || entry.kind === "undo") return { ...open, ...FRESH_TRIES };
  // Its `failures` tell the next run to retry the child.
  if (open.kind === "call" && open.child !== undefined)
    return { ...open, failed: undefined, dueAt: undefined, failures: entry.failures ?? [] };
  const received = { message: undefined, messageNumber: undefined, sentAt: undefined, redelivered: undefined };
  return entry.dueAt === undefined ? undefined : { ...open, failed: undefined, failures: undefined, ...received };
}

/** When the first of these steps ended. */
export function firstOrder(steps: readonly Named[]): number {
  return steps.reduce((first, [, { order = NEVER }]) => Math.min(first, order), NEVER);
}

/** The latest outcome among these steps (`order`), or the latest that led to one of them (`after`); 0 for none. */
export function latest(field: "order" | "after", steps: readonly Named[]): number {
  return steps.reduce((last, [, entry]) => Math.max(last, entry[field] ?? 0), 0);
}

export function isFailure({ state, kind }: StepEntry): boolean {
  return state === "failed" && kind !== "undo";
}

export function undoOf({ entries }: StepJournal, name: string): StepEntry | undefined {
  return entries.get(internalName("undo", name));
}

export function isUndone(journal: StepJournal, name: string): boolean {
  return journal.entries.get(name)?.hook !== true && undoOf(journal, name)?.state === "completed";
}

/** The losers of a race, late calls and the steps before a rollback are undone earlier, while the job goes on. */
export function wasUndoneAtDeath(journal: StepJournal, name: string): boolean {
  return isUndone(journal, name) && undoOf(journal, name)?.lostTo === undefined;
}

/** Whether an unfinished step was undone, so that it must not go on with the same key. */
export function wouldReuseKey(journal: StepJournal, name: string): boolean {
  return journal.entries.get(name)?.state === "waiting" && isUndone(journal, name);
}
