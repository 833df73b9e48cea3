/**
 * A worker's record of a job that an error has blocked, and what an operator's try does to such a job.
 *
 * Readers use the field `w:blocked`. This record is kept apart from it, because a worker whose code does not match
 * overwrites that field, and the job must then neither start a new day of tries nor be reported again.
 */

import type { TriesStopped } from "../../job/blocked-state.ts";
import { type Change, entryChange, type Journal, type StepEntry } from "../journal/journal.ts";
import { FIELD } from "../journal/journal-fields.ts";
import { awaitsRetry } from "../journal/step-retry.ts";

/** The journal field `w:failing`. Times are server ms. */
export interface FailingState {
  /** `handler`: the error was thrown outside steps. */
  readonly of: "step" | "child" | "handler";
  readonly since: number;
  /** When the tries of the handler stop. Steps and called jobs have their own time. */
  readonly until?: number | undefined;
  readonly stopped?: TriesStopped | undefined;
}

/** What an operator has asked for: every try, or only the end of backoffs, which resumes no tries that have stopped. */
export type Resumption = "try" | "backoff";

export function failingStateOf({ fields }: Journal): FailingState | undefined {
  const text = fields.get(FIELD.failing);
  return text === undefined ? undefined : (JSON.parse(text) as FailingState);
}

/**
 * Returns what an operator has asked of a failing job since its last run. The count of tries is compared, because a
 * worker of an older release may have taken the request itself.
 */
export function resumptionOf({ fields }: Journal): Resumption | undefined {
  if (!fields.has(FIELD.failing)) return undefined;
  if (fields.get(FIELD.blocks) !== (fields.get(FIELD.operatorTries) ?? "0")) return "try";
  return fields.has(FIELD.backoffEnd) ? "backoff" : undefined;
}

/**
 * Updates `journal`, and returns the changes to store in order. Only tries that have stopped get a new day. If every
 * retry extended it, they would go on unnoticed after the provider has forgotten the key.
 */
export function resume(journal: Journal, how: Resumption, now: number): Change[] {
  const { entries, fields } = journal;
  const changes: Change[] = [];
  for (const [name, entry] of entries) {
    const next = entry.state === "waiting" && entry.lost !== true ? resumedStep(entry, how, now) : entry;
    if (next === entry) continue;
    entries.set(name, next);
    changes.push(entryChange(name, next));
  }
  const marks: Change[] = [[FIELD.backoffEnd, ""], ...(how === "try" ? tryMarks(journal, now) : [])];
  for (const [field, value] of marks) {
    if (value === "") fields.delete(field);
    else fields.set(field, value);
  }
  return [...changes, ...marks];
}

function resumedStep(entry: StepEntry, how: Resumption, now: number): StepEntry {
  const { kind, exhausted, stopped, triesUntil = Number.POSITIVE_INFINITY } = entry;
  const isDue = stopped === undefined ? awaitsRetry(entry) && (how === "backoff" || exhausted === true) : how === "try";
  const isRenewed = how === "try" && (stopped !== undefined || now >= triesUntil);
  if (!isDue) return isRenewed ? { ...entry, triesUntil: undefined } : entry;
  // The `failures` of a call make its next run retry the child. Its `dueAt` is its deadline.
  if (kind === "call") return { ...entry, stopped: undefined };
  if (!isRenewed) return { ...entry, dueAt: now };
  return { ...entry, dueAt: now, stopped: undefined, triesUntil: undefined, crashes: undefined };
}

function tryMarks(journal: Journal, now: number): Change[] {
  const seen: Change = [FIELD.blocks, journal.fields.get(FIELD.operatorTries) ?? "0"];
  const state = failingStateOf(journal);
  if (state === undefined || (state.stopped === undefined && now < (state.until ?? 0))) return [seen];
  // Nothing shows when a handler has got past its error, so it starts anew, with all its attempts.
  if (state.of === "handler") return [[FIELD.failing, ""], [FIELD.blocked, ""], seen];
  return [[FIELD.failing, JSON.stringify({ of: state.of, since: state.since })], seen];
}
