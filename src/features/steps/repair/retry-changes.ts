/**
 * What a manual retry does to a journal (docs/protocol/steps.md).
 *
 * A step that is reopened runs again with the same key or child. One that is discarded runs again as a new step. A
 * result is discarded only on request, or because its step was undone.
 */

import { textOf } from "../../../protocol/bytes.ts";
import { CLEAN_UP_DECLARED, FROM_CLEAN_UP } from "../../../protocol/shared-values.ts";
import { BLOCK_MARKS, readBlock } from "../blocking/block-state.ts";
import { cancelMarksOf } from "../journal/cancel-marks.ts";
import {
  type Change,
  cancelOrderOf,
  counterOf,
  endedByCancel,
  entryChange,
  hasUndos,
  internalName,
  owesUndo,
  publicName,
  type StepJournal,
  setFields,
} from "../journal/journal.ts";
import { FIELD, type JournalField } from "../journal/journal-fields.ts";
import { keptMark, NONE_KEPT } from "../journal/kept-steps.ts";
import { returnedMessage } from "../journal/returned-messages.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { newKey, raisedEpoch } from "../journal/step-epochs.ts";
import { caughtFailures, REOPEN_MARKS, readReopening, reopenMarks } from "./reopen-state.ts";
import {
  discarded,
  discardRolledBack,
  FRESH_TRIES,
  firstOrder,
  isFailure,
  latest,
  type Named,
  NEVER,
  releaseFollowersOfUndos,
  reopened,
  reopenLosers,
  type Updates,
  undoOf,
  wasUndoneAtDeath,
  wouldReuseKey,
} from "./retry-updates.ts";

/** A failure or a cancellation at the step `name`. The steps with an `after` of at least `order` followed it. */
export interface Setback {
  readonly name: string;
  readonly order: number;
}

/** The fields that describe how the job died, or ask for its retry. */
const MARKS = [
  FIELD.retry,
  FIELD.from,
  FIELD.busyAtCalls,
  FIELD.due,
  FIELD.backoffEnd,
  FIELD.dying,
  FIELD.dyingOf,
  FIELD.wasCancelled,
  FIELD.wasWithdrawn,
  FIELD.cleanUpFailed,
  FIELD.cleanUpProblem,
  FIELD.missedPlace,
  FIELD.collectingCrashed,
  ...REOPEN_MARKS,
  ...BLOCK_MARKS,
  FIELD.handedOver,
];

/** Those that a retry of the clean-up keeps. */
const CAUSE_MARKS = [FIELD.cancelled, FIELD.rejected];

/** Applies the retry that the server has marked. Returns the changes to store in groups that must each be atomic. */
export function applyRetry(journal: StepJournal): Change[][] {
  const { entries, fields } = journal;
  const from = fields.get(FIELD.from);
  const target = from === undefined ? undefined : entries.get(textOf(from));
  if (from === undefined && fields.get(FIELD.retry) === "completed") {
    const everyStep: Updates = new Map([...entries.keys()].map((name) => [name, undefined]));
    const noStale = reopenMarks(journal, { type: "stale_resolved" });
    return apply(journal, everyStep, [...cleared(CAUSE_MARKS), ...noStale, [FIELD.baseEpoch, ""]]);
  }
  if (repeatsCleanUp(journal)) return retryCleanUp(journal);
  if (target !== undefined && target.after >= cancelOrderOf(journal)) {
    const updates = discarded(journal, (entry, name) => entry === target || wouldReuseKey(journal, name));
    return apply(journal, updates, [...cleared(), ...keptCancel(journal)]);
  }
  return retryForward(journal, target);
}

/** Whether the marked retry repeats only the clean-up. No retry goes on over a failed one unless it names a step. */
export function repeatsCleanUp(journal: StepJournal): boolean {
  const from = journal.fields.get(FIELD.from);
  const namesStep = from !== undefined && journal.entries.has(textOf(from));
  return !namesStep && (from === FROM_CLEAN_UP || hasFailedCleanUp(journal));
}

/** Applies `fromStep` to a blocked job. If it was blocked for its version, any code may run it from now on. */
export function applyOverride(journal: StepJournal): Change[][] {
  const { fields } = journal;
  const from = textOf(fields.get(FIELD.from) ?? "");
  const updates = discarded(journal, (_, name) => name === from);
  discardRolledBack(journal, updates);
  reopenLosers(journal, updates);
  const isForVersion = readBlock(journal).blocked?.reason === "version";
  return apply(journal, updates, isForVersion ? [...cleared(), [FIELD.lowestVersion, "0"]] : cleared());
}

/**
 * Reopens a failure that the handler caught, and those beside it, after a replay has shown that the job gets no
 * further. `cause` is the `order` of the failure that led to the handler's end, or 0 for the latest.
 *
 * Returns `undefined` if that is not safe. It discards the steps after the failure, so none may be left to undo.
 */
export function reopenCaught(journal: StepJournal, cause: number): Change[][] | undefined {
  const caught = caughtFailures(journal, cause);
  const first = firstOrder(caught);
  const isOwed = ([name, entry]: Named) => entry.after >= first && owesUndo(journal, name);
  if (caught.length === 0 || [...journal.entries].some(isOwed)) return undefined;
  const updates: Updates = new Map(caught.map(([name, entry]) => [name, reopened(journal, name, entry)]));
  discardRolledBack(journal, updates, first);
  // The steps that run again can get the same `order` as those discarded here. A new failure among them must not pass
  // for one from before the retry, or it would be reopened too, and the job would redo and undo its work in a loop.
  const kept = [...journal.entries].filter(([name, { kind }]) => kind !== "undo" && !updates.has(name));
  const lastCaught = Math.min(readReopening(journal).lastCaught, latest("order", kept));
  const returned = [...updates.keys()].flatMap((name) => returnedMessage(journal, journal.entries.get(name)));
  const marks = reopenMarks(journal, { type: "reopened", lastCaught });
  return [...returned.map((change) => [change]), ...apply(journal, updates, marks, first)];
}

/** Whether a clean-up has begun and not succeeded. */
export function hasFailedCleanUp(journal: StepJournal): boolean {
  const { entries, fields } = journal;
  if (fields.has(FIELD.cleanUpFailed) || (readReopening(journal).escaped?.after ?? -1) >= cancelOrderOf(journal))
    return true;
  return fields.has(FIELD.dying) && [...entries.keys()].some((name) => owesUndo(journal, name));
}

/** Whether the handler ran further steps after a failure or a cancellation. They may have rolled back earlier work. */
export function mayHaveRolledBack(journal: StepJournal): boolean {
  const steps = ownWork(journal);
  const { escaped } = readReopening(journal);
  const failedAt = escaped === undefined ? firstOrder(steps.filter(([, entry]) => isFailure(entry))) : escaped.order;
  const last = latest("after", steps);
  return (failedAt ?? NEVER) <= last || cancelSetbacks(journal).some(({ order }) => order <= last);
}

/**
 * Where the handler learned of its cancellation. If only its signal reported that, no step has thrown it, so it can
 * have been before any step that has started since.
 */
export function cancelSetbacks(journal: StepJournal): Setback[] {
  const order = cancelOrderOf(journal);
  const steps = [...journal.entries];
  if (order < NEVER) return steps.flatMap(([name, entry]) => (entry.order === order ? [{ name, order }] : []));
  const { at = NEVER } = cancelMarksOf(journal).place ?? {};
  return ownWork(journal).flatMap(([name, { startedAt, after }]) =>
    startedAt >= at && after > 0 ? [{ name, order: after }] : [],
  );
}

function retryForward(journal: StepJournal, target: StepEntry | undefined): Change[][] {
  const { entries } = journal;
  const updates = discarded(journal, (entry, name) => entry === target || wasUndoneAtDeath(journal, name));
  const fatalFrom = firstFatalOrder(journal, target === undefined ? updates : new Map());
  // A forced cancellation, or that of a dead job, cancels the children of calls, but stores nothing in their steps.
  const childrenMayBeCancelled = wasCancelled(journal) || cancelMarksOf(journal).overridesUser;
  const mayHaveLostChild = ({ state, child, stopBy }: StepEntry) =>
    state === "waiting" && child !== undefined && (stopBy !== undefined || childrenMayBeCancelled);
  let first = NEVER;
  for (const [name, entry] of entries) {
    const { order = 0 } = entry;
    if (updates.has(name) || entry.kind === "undo") continue;
    const isFatal = endedByCancel(entry) || lostOpenRace(journal, entry) || (isFailure(entry) && order >= fatalFrom);
    if (isFatal) first = Math.min(first, order);
    if (isFatal || isStoppingChildren(entry) || mayHaveLostChild(entry))
      updates.set(name, reopened(journal, name, entry));
  }
  discardRolledBack(journal, updates, first);
  reopenLosers(journal, updates);
  for (const [name, entry] of entries) {
    // A hook runs each time the job dies.
    const isHook = entries.get(publicName(name))?.hook === true;
    if (entry.kind === "undo" && (entry.state !== "completed" || isHook)) updates.set(name, undefined);
  }
  const marks = target === undefined ? caughtMarks(journal, updates) : [];
  return apply(journal, updates, [...cleared(CAUSE_MARKS), ...marks], first);
}

/**
 * Lets the retry reopen the failures that it leaves in place. If the step that failed was itself a reaction to a
 * failure, such as a refund, the retry only repeats it. No bulk retry gets here after a possible rollback.
 */
function caughtMarks(journal: StepJournal, updates: Updates): Change[] {
  const isOwnError = diedOfOwnError(journal);
  const isFirstFailure = readReopening(journal).isFirstFailure && !wasCancelled(journal);
  const left = [...journal.entries].filter(([name, entry]) => isFailure(entry) && !updates.has(name));
  const lastCaught = latest("order", left);
  if (lastCaught === 0 || !mayHaveRolledBack(journal) || !(isOwnError || isFirstFailure)) return [];
  return reopenMarks(journal, { type: "retried", lastCaught, isOwnError });
}

/** Reopens unfinished undos, and clean-up steps that failed. The job keeps its cancellation, and dies again. */
function retryCleanUp(journal: StepJournal): Change[][] {
  const cancelOrder = cancelOrderOf(journal);
  // A failure that led to a step which owes its undo stays, because the replay might not reach that step without it.
  const isOwed = ([name]: Named) => owesUndo(journal, name) || undoOf(journal, name)?.state === "failed";
  const keptUpTo = latest("after", [...journal.entries].filter(isOwed));
  const updates = resumedUndos(journal);
  // Nothing can be repeated for a commit step without an undo, so the retry says that an operator has checked it.
  const checked = [...journal.entries].filter(([, { inDoubt, undo }]) => inDoubt === true && undo !== true);
  for (const [name, entry] of checked) updates.set(name, { ...entry, inDoubt: undefined });
  const isCleanUpStep = (entry: StepEntry) =>
    isFailure(entry) && entry.after >= cancelOrder && (entry.order ?? NEVER) > keptUpTo;
  const first = firstOrder([...journal.entries].filter(([, entry]) => isCleanUpStep(entry)));
  for (const [name, entry] of journal.entries) {
    if (isCleanUpStep(entry) || (entry.kind === "undo" && entry.state === "failed"))
      updates.set(name, reopened(journal, name, entry));
    else if (entry.abandoned === true || isStoppingChildren(entry)) {
      const open = { state: "waiting", order: undefined, lostTo: undefined } as const;
      updates.set(name, { ...entry, ...open, abandoned: undefined, stopBy: undefined, dueAt: undefined });
    }
  }
  // Steps of the handler's own need an ordinary run. Undos need only a replay that collects them.
  const needsHandler = first < NEVER || journal.fields.has(FIELD.cleanUpProblem);
  for (const name of needsHandler ? journal.entries.keys() : [])
    if (wouldReuseKey(journal, name)) updates.set(name, undefined);
  // The handler's failure stands until it has run to its end, which a crash or `force` can prevent.
  const kept = needsHandler ? [FIELD.cleanUpProblem] : [FIELD.dying, FIELD.dyingOf];
  const marks = [...kept.map((field): Change => [field, journal.fields.get(field) ?? ""]), ...keptCancel(journal)];
  // A retry without options also gets here if it comes from a parent or another client, and must not refund.
  if (journal.fields.get(FIELD.from) === FROM_CLEAN_UP) marks.push(NONE_KEPT);
  for (const [name, { epoch = 0 }] of journal.fields.has(FIELD.missedPlace) ? stepsInTheWay(journal) : []) {
    updates.set(name, undefined);
    // It may have had its effect, so it keeps its key.
    marks.push(newKey(name, epoch));
  }
  return apply(journal, updates, [...cleared(), ...marks], first);
}

/** Makes due the undos that a forced cancellation has left in a backoff or a delay, or with their tries stopped. */
function resumedUndos({ entries }: StepJournal): Updates {
  const updates: Updates = new Map();
  for (const [name, entry] of entries)
    if (entry.kind === "undo" && entry.state === "waiting") updates.set(name, { ...entry, ...FRESH_TRIES });
  return updates;
}

/**
 * The latest steps of a cancelled job that did not reach its place, if they threw, have left nothing to undo, and led
 * to no other step. Without them, the next replay looks for the place again.
 */
function stepsInTheWay(journal: StepJournal): Named[] {
  const latestSeen = latest("after", ownWork(journal));
  const threw = [...journal.entries].filter(([, entry]) => endedByCancel(entry) || isFailure(entry));
  return threw.filter(([, { order = 0, undo, child }]) => order > latestSeen && undo !== true && child === undefined);
}

/**
 * The `order` from which a retry reopens failures. An earlier failure stays, because the handler caught it and went on.
 *
 * Suppose that "card" fails, the handler falls back to "invoice", and then throws its own error. The retry keeps that
 * fallback, unless "invoice" was undone or an earlier retry has got no further with it. Then "card" runs again.
 */
function firstFatalOrder(journal: StepJournal, undone: Updates): number {
  const isOwnError = diedOfOwnError(journal);
  const steps = ownWork(journal).filter(([name]) => !(isOwnError && undone.has(name)));
  const { escaped, when } = readReopening(journal);
  const stuck = isOwnError && when === "next_retry" ? caughtFailures(journal, 0) : [];
  return Math.min(latest("after", steps) + 1, escaped?.order ?? NEVER, firstOrder(stuck));
}

/**
 * Updates the journal, and returns the changes. The latest steps come first, and the marks last, so that an interrupted
 * write is computed again from the steps that decide it. The steps that followed outcome `staleAfter` become stale.
 */
function apply(journal: StepJournal, updates: Updates, marks: readonly Change[], staleAfter = NEVER): Change[][] {
  const { entries, fields } = journal;
  releaseFollowersOfUndos(journal, updates);
  const groups = writeSteps(journal, updates);
  const hasStale = [...entries.values()].some(({ after }) => after >= staleAfter);
  const needsEpoch =
    hasStale || fields.has(FIELD.dying) || wasCancelled(journal) || [...updates.values()].includes(undefined);
  const stale = hasStale ? reopenMarks(journal, { type: "made_stale", order: staleAfter }) : [];
  const last = new Map([...(needsEpoch ? raisedEpoch(journal) : []), keptMark(journal), ...marks, ...stale]);
  const changes = [...last].filter(([field, value]) => value !== "" || fields.has(field));
  setFields(journal, changes);
  return [...groups.slice(0, -1), [...(groups.at(-1) ?? []), ...changes, ...cleanUpState(journal)]];
}

/** Returns one group of changes for each step. A discarded step takes its undo with it, and both get new keys. */
function writeSteps(journal: StepJournal, updates: Updates): Change[][] {
  const stored = new Map(journal.entries);
  const orderOf = (name: string): number => stored.get(name)?.order ?? Number.MAX_SAFE_INTEGER;
  const latestFirst = [...updates].sort(([a], [b]) => orderOf(b) - orderOf(a));
  return latestFirst.map(([name, entry]) => {
    if (entry !== undefined) {
      journal.entries.set(name, entry);
      return [entryChange(name, entry)];
    }
    const undo = internalName("undo", name);
    const names = stored.has(undo) ? [name, undo] : [name];
    const keys = names.map((each) => newKey(each, counterOf(journal, FIELD.epoch) + 1));
    for (const each of names) journal.entries.delete(each);
    for (const key of keys) journal.fields.set(...key);
    return [...names.map((each) => entryChange(each, undefined)), ...keys];
  });
}

/** The job's `clean_up` field after a retry. */
function cleanUpState(journal: StepJournal): Change[] {
  if (journal.fields.has(FIELD.dying)) return [[FIELD.cleanUp, "running"]];
  return hasUndos(journal) ? [[FIELD.cleanUp, CLEAN_UP_DECLARED]] : [];
}

function cleared(others: readonly JournalField[] = []): Change[] {
  return [...MARKS, ...others].map((field) => [field, ""]);
}

/** Cancels the job again, because the server has forgotten its cancellation. */
function keptCancel(journal: StepJournal): Change[] {
  const { retriedReason, thrownReason } = cancelMarksOf(journal);
  const reason = retriedReason ?? thrownReason;
  return reason === undefined ? [] : [[FIELD.cancel, reason]];
}

function wasCancelled(journal: StepJournal): boolean {
  return cancelMarksOf(journal).retriedReason !== undefined;
}

function diedOfOwnError(journal: StepJournal): boolean {
  return readReopening(journal).escaped === undefined && !wasCancelled(journal);
}

/** Whether it is a wait of `context.children` for children that it has cancelled. They report their end only once. */
function isStoppingChildren({ kind, state, stopBy }: StepEntry): boolean {
  return kind === "children" && state === "waiting" && stopBy !== undefined;
}

/**
 * Whether it was cancelled for a race that stored no winner, as when a cancelled job refuses the race in its `catch`
 * block. The retry runs that race again, and the step must not end it with its old `cancelled`.
 */
function lostOpenRace({ entries }: StepJournal, { state, lostTo }: StepEntry): boolean {
  return state === "cancelled" && lostTo !== undefined && !entries.has(lostTo);
}

/** The work that the handler asked for, and that has begun. */
function ownWork({ entries }: StepJournal): Named[] {
  return [...entries].filter(([, { kind, lostTo }]) => kind !== "undo" && kind !== "race" && lostTo === undefined);
}
