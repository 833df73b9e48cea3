/**
 * The steps that followed a failure which a manual retry has reopened.
 *
 * Some reacted to the failure, like a refund, and must run again if they are needed again. Others only ran beside it,
 * and must not. The replay tells them apart: it calls the second kind before the reopened step has a new outcome. Those
 * that it has not called by then are stale, and are discarded.
 */

import { bytesOf } from "../../../protocol/bytes.ts";
import { type Change, type Journal, lastOrderOf } from "./journal.ts";
import { FIELD, PREFIX } from "./journal-fields.ts";
import type { StepEntry } from "./step-entry.ts";

/** The mark for the steps that were called after outcome `order`. */
export function staleMark(journal: Journal, order: number): Change {
  const [first = order] = rangeOf(journal);
  return [FIELD.stale, `${Math.min(first, order)} ${lastOrderOf(journal)}`];
}

/** Whether a retry has left stale steps, and no step has had an outcome since. */
export function hasStale({ fields }: Journal): boolean {
  return fields.has(FIELD.stale);
}

/**
 * Whether a step is stale unless the replay calls it in time. A race that began before the failure stays decided, and
 * its losers stay cancelled and undone.
 */
export function isStale(journal: Journal, entry: StepEntry): boolean {
  const [first = Number.NaN, last = Number.NaN] = rangeOf(journal);
  const owner = entry.lostTo === undefined ? entry : journal.entries.get(entry.lostTo);
  // An inner race that was cancelled with its branch has no `startedAfter`, but can have losers of its own.
  const calledAfter = (owner?.kind === "race" ? owner.startedAfter : undefined) ?? owner?.after;
  return calledAfter !== undefined && calledAfter >= first && (entry.order ?? entry.after) <= last;
}

/** When a wait's message arrived. Earlier releases did not store that, so theirs get the latest possible time. */
export function arrivalOf({ sentAt, finishedAt = 0, dueAt = finishedAt }: StepEntry): number {
  return Math.floor(sentAt ?? Math.min(finishedAt, dueAt));
}

/** A wait's message in the mailbox's format. The `+` keeps it from starting a successor. */
export function storedMessageOf(wait: StepEntry): string {
  return `+${arrivalOf(wait)}\0${bytesOf(wait.message ?? "")}\0${wait.result ?? ""}`;
}

/** The change that returns a discarded step's message to the mailbox, if it has one and the retry asked for that. */
export function returnedMessage({ fields }: Journal, entry: StepEntry | undefined): Change[] {
  if (entry?.messageNumber === undefined || !fields.has(FIELD.redelivers)) return [];
  return [[`${PREFIX.message}${entry.messageNumber}`, storedMessageOf(entry)]];
}

function rangeOf({ fields }: Journal): number[] {
  return fields.get(FIELD.stale)?.split(" ").map(Number) ?? [];
}
