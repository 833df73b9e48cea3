/**
 * Decides which due occurrences (slots) of a scheduler to fire or skip.
 *
 * An occurrence is missed once the next is due or, under `skip`, after {@link LATE_MS_MAX}. `last` fires the latest,
 * `all` the newest `n` (oldest first), and `skip` none. Only the record and server time are used, so all clients agree.
 */

import { unlessThrown } from "../../core/support/unless-thrown.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import type { Recurrence } from "./recurrence.ts";
import type { DueRepeat, Skipped } from "./repeat-commands.ts";

/** Lateness that `skip` tolerates, to allow for a failover or worker startup. */
export const LATE_MS_MAX = 60_000;

/** Maximum missed occurrences to catch up on. */
export const CATCH_UP_MAX = 100;

/** Counts of due occurrences are capped at this value. */
const COUNTED_MAX = 1000;

/** A scheduler's stored firing policy. */
export interface FiringPolicy {
  /** Default `last`. */
  readonly missed?: "skip" | { readonly all: number };
  /** Maximum random delay in ms. */
  readonly jitter?: number;
  /** The scheduler's group, which has no effect on firing; see scheduler-group.ts. */
  readonly group?: string;
  /** The last change of time zone or time of day, if the rule has not changed otherwise since. */
  readonly moved?: ZoneMove;
}

/** At the server time `at`, a change of time zone or time of day moved the next occurrence from `from` to `to`. */
export interface ZoneMove {
  readonly at: number;
  readonly from: number;
  readonly to: number;
}

/** The action to take for a due occurrence. */
export type FiringDecision =
  | {
      readonly kind: "fire";
      readonly slotAtMs: number;
      readonly nextAtMs: number;
      readonly skipped: Skipped | undefined;
    }
  | { readonly kind: "skip"; readonly nextAtMs: number; readonly skipped: Skipped };

/** The times from a due occurrence until now, and how many of their occurrences may fire. */
type DueRange = Readonly<Record<"dueAtMs" | "nowMs" | "most", number>>;

/** The due occurrences, oldest first, and the next one. */
interface DueSlots {
  /** The newest occurrences, up to the policy's limit. Never empty. */
  readonly newest: readonly number[];
  /** The number of due occurrences. */
  readonly count: number;
  readonly nextAtMs: number;
  /** Local times skipped by a clock change. */
  readonly missing: Skipped | undefined;
}

/** Parses a record's policy, falling back to the default if it is invalid. */
export function policyOf(stored: Bytes | undefined): FiringPolicy {
  return jsonOr(stored);
}

/** Parses a stored JSON object, falling back to `{}`. */
export function jsonOr(stored: Bytes | undefined): object {
  const value = unlessThrown((): unknown => JSON.parse(textOf(stored || "{}")));
  return typeof value === "object" && value !== null ? value : {};
}

/** A policy's change of time zone, unless the server's clock has since been set back to before it. */
export function lastMove({ moved }: FiringPolicy, nowMs: number): ZoneMove | undefined {
  return moved && moved.at <= nowMs + LATE_MS_MAX ? moved : undefined;
}

/**
 * Plans the firing of a due scheduler.
 *
 * @param nowMs the server time.
 */
export function firingDecision(
  { dueAtMs, untilMs }: Pick<DueRepeat, "dueAtMs" | "untilMs">,
  {
    recurrence,
    policy,
    nowMs,
  }: { readonly recurrence: Recurrence; readonly policy: FiringPolicy; readonly nowMs: number },
): FiringDecision {
  // 0 means that the next occurrence was lost. Recompute it without firing.
  if (dueAtMs === 0) {
    return { kind: "skip", nextAtMs: nextOf(recurrence, nowMs), skipped: { count: 0, slotAtMs: 0, why: "missed" } };
  }
  // Occurrences that a move to the east has put in the past are not late before the time that the first of them had.
  const move = lastMove(policy, nowMs);
  const isMovedPast = move !== undefined && dueAtMs <= move.at && nowMs <= move.from + LATE_MS_MAX;
  const missed = isMovedPast ? { all: CATCH_UP_MAX } : (policy.missed ?? "last");
  const most = typeof missed === "object" ? Math.min(missed.all, CATCH_UP_MAX) : 1;
  // Nothing is due after the end date, however late the scheduler fires.
  const slots = dueSlots(recurrence, { dueAtMs, nowMs: Math.min(nowMs, untilMs ?? nowMs), most });
  const last = slots.newest.at(-1) ?? dueAtMs;
  if (missed === "skip" && nowMs - last > LATE_MS_MAX) {
    return { kind: "skip", nextAtMs: slots.nextAtMs, skipped: { count: slots.count, slotAtMs: last, why: "missed" } };
  }
  const [slotAtMs = dueAtMs, following] = slots.newest;
  const left = slots.count - slots.newest.length;
  const skipped: Skipped | undefined =
    left > 0 ? { count: left, slotAtMs: slotBefore(recurrence, slotAtMs, dueAtMs), why: "missed" } : slots.missing;
  return { kind: "fire", slotAtMs, nextAtMs: following ?? slots.nextAtMs, skipped };
}

/** The previous occurrence, or the due one if there is none. */
function slotBefore(recurrence: Recurrence, slotAtMs: number, dueAtMs: number): number {
  return lastSlot(recurrence, dueAtMs, slotAtMs - 1) ?? dueAtMs;
}

function dueSlots(recurrence: Recurrence, range: DueRange): DueSlots {
  const { dueAtMs, nowMs, most } = range;
  const { every } = recurrence.rule;
  if (every !== undefined && every > 0) return periodSlots(recurrence, range);
  const newest = [dueAtMs];
  let missing: Skipped | undefined;
  let count = 1;
  let next = recurrence.after(dueAtMs);
  while (next !== undefined && next.atMs <= nowMs && count < COUNTED_MAX) {
    newest.push(next.atMs);
    if (newest.length > most) newest.shift();
    count++;
    next = recurrence.after(next.atMs);
  }
  if (next !== undefined && next.atMs <= nowMs) {
    return { newest: newestSlots(recurrence, range), count, nextAtMs: nextOf(recurrence, nowMs), missing };
  }
  if (next !== undefined && next.missing > 0) missing = { count: next.missing, slotAtMs: next.missingAtMs, why: "dst" };
  return { newest, count, nextAtMs: next?.atMs ?? ENDED_AT, missing };
}

/** Computes an interval's due occurrences arithmetically, because their number is unbounded. */
function periodSlots(recurrence: Recurrence, { dueAtMs, nowMs, most }: DueRange): DueSlots {
  const { every = 1 } = recurrence.rule;
  const nextAtMs = nextOf(recurrence, nowMs);
  const firstAfter = nextOf(recurrence, dueAtMs);
  const following = nextAtMs > firstAfter ? Math.round((nextAtMs - firstAfter) / every) : 0;
  const newest: number[] = [];
  for (let at = Math.min(following, most) - 1; at >= 0; at--) newest.push(firstAfter + (following - 1 - at) * every);
  if (newest.length < most) newest.unshift(dueAtMs);
  return { newest, count: following + 1, nextAtMs, missing: undefined };
}

function nextOf(recurrence: Recurrence, ms: number): number {
  return recurrence.next(ms) ?? ENDED_AT;
}

/** Finds the newest due occurrences when there are too many to iterate. */
function newestSlots(recurrence: Recurrence, { dueAtMs, nowMs, most }: DueRange): number[] {
  const found: number[] = [];
  let at: number | undefined = nowMs;
  while (found.length < most) {
    at = lastSlot(recurrence, dueAtMs, at);
    if (at === undefined) break;
    found.unshift(at);
    at -= 1;
  }
  return found;
}

/** Finds the last occurrence in a range by exponential, then binary search, because rules only iterate forward. */
function lastSlot(recurrence: Recurrence, fromMs: number, toMs: number): number | undefined {
  const isBehind = (ms: number): boolean => (recurrence.next(ms) ?? Number.POSITIVE_INFINITY) <= toMs;
  let step = 1000;
  let before = toMs - step;
  while (before >= fromMs && !isBehind(before)) {
    step *= 2;
    before = toMs - step;
  }
  if (before < fromMs) before = fromMs - 1;
  if (!isBehind(before)) return undefined;
  let after = toMs;
  while (after - before > 1) {
    const middle = Math.floor((before + after) / 2);
    if (isBehind(middle)) before = middle;
    else after = middle;
  }
  return after;
}
