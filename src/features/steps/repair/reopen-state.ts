/**
 * Which failures a manual retry may reopen, and which steps that makes stale. Only this module names those journal
 * fields. A retry first deletes {@link REOPEN_MARKS}, and {@link reopenMarks} makes every other change
 * (docs/internals/recovery.md, "Reopening a caught failure").
 *
 * Suppose that "card" fails, the handler falls back to "invoice", and then throws its own error. A retry first keeps
 * that fallback, because the cause of the error may be fixed. If the job gets no further that way, the same retry
 * reopens "card", which the handler had caught.
 *
 * Of the steps that followed a reopened failure, some reacted to it, like a refund, and must run again if they are
 * needed again. Others only ran beside it, and must not. The replay tells them apart: it calls the second kind before
 * the reopened step has a new outcome. Those that it has not called by then are stale, and are discarded.
 */

import { bytesOf, textOf } from "../../../protocol/bytes.ts";
import { type Change, counterOf, lastOrderOf, type StepJournal } from "../journal/journal.ts";
import { FIELD, type JournalField } from "../journal/journal-fields.ts";
import type { StepEntry, StepState } from "../journal/step-entry.ts";
import { wasJustDiscarded } from "../journal/step-epochs.ts";
import { isFailure, latest, type Named } from "./retry-updates.ts";

/** The fields that every retry deletes, once it has read them. Stale steps stay stale. */
export const REOPEN_MARKS: readonly JournalField[] = [FIELD.escaped, FIELD.escapedFirst, FIELD.caught, FIELD.reopen];

/** What the journal says of the failures that a retry can reopen. */
interface Reopening {
  /** The step whose failure has escaped from the handler, and so has ended its last run. */
  readonly escapedName: string | undefined;
  /** That step, while it is still failed. */
  readonly escaped: StepEntry | undefined;
  /** Whether no earlier failure led to that step, so that it was not part of a `catch` block. */
  readonly isFirstFailure: boolean;
  /** The `order` of the latest caught failure that the retry has left in place, and may yet reopen; 0 for none. */
  readonly lastCaught: number;
  /** When to reopen that failure after an error of the handler's own. */
  readonly when: "never" | "if_stuck" | "next_retry";
}

/** What can change that state, in the order in which it happens. */
type ReopenEvent =
  /** The failure of `step` ends the handler. `causes` has the `order` of each failure that led to that end. */
  | { readonly type: "escaped"; readonly step: string; readonly causes: readonly number[] }
  /** A retry leaves caught failures in place. `isOwnError`: the job had died of its handler's own error. */
  | { readonly type: "retried"; readonly lastCaught: number; readonly isOwnError: boolean }
  /** The retry has got further than the run that died, so the caught failure was not in its way. */
  | { readonly type: "got_further" }
  /** The retry has got no further, but has steps to undo first. The next retry reopens the failure at once. */
  | { readonly type: "postponed" }
  /** The retry has got no further, and reopens a caught failure. Those up to `lastCaught` are still in place. */
  | { readonly type: "reopened"; readonly lastCaught: number }
  /** A reopened failure had this `order`, so the steps that were called after it become stale. */
  | { readonly type: "made_stale"; readonly order: number }
  /** A step has a new outcome, or all steps are discarded. From now on, none is stale. */
  | { readonly type: "stale_resolved" };

/** Reads the state from a journal. */
export function readReopening(journal: StepJournal): Reopening {
  const { entries, fields } = journal;
  const stored = fields.get(FIELD.escaped);
  const escapedName = stored && textOf(stored);
  const entry = escapedName === undefined ? undefined : entries.get(escapedName);
  const when = fields.get(FIELD.reopen);
  return {
    escapedName,
    escaped: entry?.state === "failed" ? entry : undefined,
    isFirstFailure: fields.has(FIELD.escapedFirst),
    lastCaught: counterOf(journal, FIELD.caught),
    when: when === "1" ? "if_stuck" : when === "next" ? "next_retry" : "never",
  };
}

/** The changes that record an event. The caller applies them to the journal, and stores them. */
export function reopenMarks(journal: StepJournal, event: ReopenEvent): Change[] {
  switch (event.type) {
    case "escaped": {
      const order = journal.entries.get(event.step)?.order;
      return [
        [FIELD.escaped, bytesOf(event.step)],
        [FIELD.escapedFirst, event.causes.every((cause) => cause === 0 || cause === order) ? "1" : ""],
      ];
    }
    case "retried":
      return [
        [FIELD.caught, String(event.lastCaught)],
        [FIELD.reopen, event.isOwnError ? "1" : ""],
      ];
    case "got_further":
      return [[FIELD.reopen, ""]];
    case "postponed":
      return [[FIELD.reopen, "next"]];
    case "reopened":
      return [
        [FIELD.reopen, ""],
        [FIELD.caught, String(event.lastCaught || "")],
      ];
    case "made_stale": {
      const [first = event.order] = staleRangeOf(journal);
      return [[FIELD.stale, `${Math.min(first, event.order)} ${lastOrderOf(journal)}`]];
    }
    case "stale_resolved":
      return [[FIELD.stale, ""]];
  }
}

/**
 * Whether a retried job whose handler has thrown its own error has got no further. That includes a retry in which
 * another branch rethrew an old failure before the reopened step could run. The stale steps are still there then,
 * because only a new outcome discards them.
 */
export function isStuck(journal: StepJournal): boolean {
  const { when, lastCaught } = readReopening(journal);
  return when === "if_stuck" || (hasStale(journal) && lastCaught > 0);
}

/** The `order` of a step's failure if it is from before the retry, as when a parallel branch has rethrown it. */
export function oldFailureOrder(journal: StepJournal, step: string): number | undefined {
  const order = journal.entries.get(step)?.order;
  return order !== undefined && order <= readReopening(journal).lastCaught ? order : undefined;
}

/** The failure whose `order` is `cause`, or else the latest, and those beside it. Only old failures count. */
export function caughtFailures(journal: StepJournal, cause: number): Named[] {
  const { lastCaught } = readReopening(journal);
  const failures = [...journal.entries].filter(([, entry]) => isFailure(entry) && (entry.order ?? 0) <= lastCaught);
  const calledAfter = failures.find(([, { order }]) => order === cause)?.[1].after ?? latest("after", failures);
  return failures.filter(([, { order = 0 }]) => order > calledAfter);
}

/** Tells whether storing `entry` takes a retry further. `uncalled` has the stored steps that it has not reached. */
export type ProgressTest = (name: string, entry: StepEntry, uncalled: Iterable<StepEntry>) => boolean;

/**
 * Call it before a run changes its journal. A new step, or the success of a reopened one, shows that the retry has got
 * further than the run that died. Returns `undefined` if no failure would be reopened anyway.
 */
export function watchProgress(journal: StepJournal): ProgressTest | undefined {
  if (readReopening(journal).when !== "if_stuck") return undefined;
  const before = new Map<string, StepState>([...journal.entries].map(([name, { state }]) => [name, state]));
  return (name, { kind, state }, uncalled) => {
    if (kind === "undo" || wasJustDiscarded(journal, name)) return false;
    // A step that a deploy has added in front of the caught failure is new, but is no progress past that failure.
    const { lastCaught } = readReopening(journal);
    if ([...uncalled].some(({ order }) => order === lastCaught)) return false;
    return !before.has(name) || (state === "completed" && before.get(name) === "waiting");
  };
}

/** Whether a retry has left stale steps, and no step has had an outcome since. */
export function hasStale({ fields }: StepJournal): boolean {
  return fields.has(FIELD.stale);
}

/**
 * Whether a step is stale unless the replay calls it in time. A race that began before the failure stays decided, and
 * its losers stay cancelled and undone.
 */
export function isStale(journal: StepJournal, entry: StepEntry): boolean {
  const [first = Number.NaN, last = Number.NaN] = staleRangeOf(journal);
  const owner = entry.lostTo === undefined ? entry : journal.entries.get(entry.lostTo);
  // An inner race that was cancelled with its branch has no `startedAfter`, but can have losers of its own.
  const calledAfter = (owner?.kind === "race" ? owner.startedAfter : undefined) ?? owner?.after;
  return calledAfter !== undefined && calledAfter >= first && (entry.order ?? entry.after) <= last;
}

function staleRangeOf({ fields }: StepJournal): number[] {
  return fields.get(FIELD.stale)?.split(" ").map(Number) ?? [];
}
