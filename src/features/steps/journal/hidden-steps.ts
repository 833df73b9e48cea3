/**
 * Finds the steps that a commit covers although they may belong to other work, as the charge for a second item does.
 *
 * Branches have no identity, so such steps are only named and never undone: a wrong guess would refund a parcel that
 * has left.
 */

import { quote } from "../../../protocol/quote.ts";
import { internalName, type StepJournal } from "./journal.ts";
import type { StepEntry } from "./step-entry.ts";

const NAMES_LISTED = 20;

/** Where a word or a number starts inside a name. */
const WORD_START = /(?<=[^\p{L}\p{N}])(?=[\p{L}\p{N}])|(?<=\p{L})(?=\p{N})|(?<=\p{Ll})(?=\p{Lu})/gu;

/** Describes those steps, if there are any. `endedAt` is the `order` of the outcome that has ended the job. */
export function hiddenStepsText({ entries }: StepJournal, endedAt: number): string | undefined {
  const covered = [...entries].filter(([, { committed, commit }]) => committed === true && commit !== true);
  if (covered.length === 0) return undefined;
  const commits = [...entries].filter(([, { commit }]) => commit === true);
  const inLoop = ofOtherItems(covered, commits);
  const beside = inOtherBranches([...entries.values()]);
  const early = commits.reduce((last, [, { after }]) => (after < endedAt ? Math.max(last, after) : last), 0);
  // A commit in a `catch` or `finally` block, such as a fee, does not show that the earlier work was delivered.
  const isLate = commits.some(([, { after }]) => after >= endedAt);
  const names = covered.flatMap(([name, entry]) => {
    const { order = 0 } = entry;
    const isHidden = inLoop.has(name) || beside.has(entry) || (isLate && order > early && order <= endedAt);
    return isHidden && entries.get(internalName("undo", name))?.state !== "completed" ? name : [];
  });
  if (names.length === 0) return undefined;
  return `A commit that may be for other work kept ${listSteps(names)} from being undone. Check that by hand, and then retry with cleanUp`;
}

export function listSteps(names: readonly string[]): string {
  const listed = names.slice(0, NAMES_LISTED).map((name) => quote(name));
  return listed.join(", ") + (names.length > NAMES_LISTED ? ` and ${names.length - NAMES_LISTED} more` : "");
}

/**
 * The steps that led to unfinished work beside the latest commit, and to no commit. Outcomes are delivered one at a
 * time, so a step follows from the outcome `after` unless it is `delayed`.
 */
function inOtherBranches(entries: readonly StepEntry[]): Set<StepEntry> {
  const steps = entries.filter(({ kind, lost, lostTo }) => kind !== "undo" && lost !== true && lostTo === undefined);
  const commits = steps.filter(({ commit }) => commit === true).sort((a, b) => a.after - b.after);
  const last = commits.at(-1);
  if (last === undefined) return new Set();
  const { isDelayed, withCauses } = lineageOf(entries);
  const own = withCauses(commits);
  const followed = new Set(steps.map(({ after }) => after));
  // A branch that has failed is as unfinished as one that was open when the commit was called.
  const isBeside = ({ after, order = Infinity, state }: StepEntry) =>
    after < (last.order ?? 0) && (order > last.after || (state === "failed" && !followed.has(order)));
  const others = withCauses(steps.filter((step) => !own.has(step) && isBeside(step))).difference(own);
  // A delayed step may follow any earlier one, unless it was called together with a step that led to a commit.
  const forks = new Set([...own].flatMap(({ after, staggered }) => (staggered === true ? [] : after)));
  const unknownUpTo = [...others]
    .filter((step) => isDelayed(step) && (step.staggered === true || !forks.has(step.after)))
    .reduce((latest, { after }) => Math.max(latest, after), 0);
  return others.union(new Set(entries.filter((step) => !own.has(step) && (step.order ?? 0) <= unknownUpTo)));
}

/** Traces which outcomes have led to which steps. */
function lineageOf(entries: readonly StepEntry[]): {
  /** Whether the handler awaited something else before it called the step, so that its cause is unknown. */
  readonly isDelayed: (step: StepEntry) => boolean;
  /** Some steps, and all that are known to have led to them. */
  readonly withCauses: (steps: readonly StepEntry[]) => Set<StepEntry>;
} {
  const byOrder = new Map(entries.map((entry) => [entry.order, entry]));
  // Of the steps that are called together, only the first has that mark.
  const firstDelayed = new Map<number, number>();
  for (const { after, index, delayed } of entries)
    if (delayed === true) firstDelayed.set(after, Math.min(index, firstDelayed.get(after) ?? index));
  const isDelayed = ({ after, index }: StepEntry) => index >= (firstDelayed.get(after) ?? Infinity);
  const withCauses = (steps: readonly StepEntry[]) => {
    const line = new Set(steps);
    for (const step of line) {
      const cause = isDelayed(step) ? undefined : byOrder.get(step.after);
      if (cause !== undefined) line.add(cause);
    }
    return line;
  };
  return { isDelayed, withCauses };
}

type Named = readonly [name: string, entry: StepEntry];

/**
 * The steps of a loop whose own item has no commit. Only names show that: "ship-a" belongs to "charge-a", so "charge-b"
 * is another item.
 */
function ofOtherItems(covered: readonly Named[], commits: readonly Named[]): Set<string> {
  const items = new Set(commits.flatMap(([name]) => splitsOf(name).map(({ item }) => item)));
  const stems = new Set(covered.map(([name]) => splitsOf(name).find(({ item }) => items.has(item))?.stem));
  const isOther = (name: string) => {
    const split = splitsOf(name).find(({ stem, item }) => stems.has(stem) || items.has(item));
    return split !== undefined && !items.has(split.item);
  };
  return new Set(covered.map(([name]) => name).filter(isOther));
}

/** The ways to divide a name between two words, with the longest item first. */
function splitsOf(name: string): { readonly stem: string; readonly item: string }[] {
  return [...name.matchAll(WORD_START)].map(({ index }) => ({ stem: name.slice(0, index), item: name.slice(index) }));
}
