/**
 * Decides where a scheduler goes on after an upsert or a pause, so that no run is repeated or skipped.
 *
 * - With the same rule, the next occurrence and the count of jobs stay. A start that only says "now" is no change.
 * - If only the time zone changes, the next occurrence keeps its local time, and the count goes on.
 * - With a new time of day, the next occurrence is the nearest one, and the count goes on unless the limit changes.
 * - Any other rule starts now, and counts its jobs from 0.
 *
 * These functions only compute. scheduler-writer.ts first fires what the old rule owes, and then stores the result.
 */

import { DAY_MS } from "../../core/support/duration.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { ENDED_AT } from "../../protocol/shared-values.ts";
import { LATE_MS_MAX, lastMove, policyOf, type ZoneMove } from "./firing-plan.ts";
import { isPresent, withKeptLocalTime, withKeptStart } from "./kept-start.ts";
import { Recurrence, readRule } from "./recurrence.ts";
import { type ShownRepeat, type UpsertMode, wholeOf } from "./repeat-commands.ts";
import type { RepeatPlan } from "./scheduler-options.ts";
import { hasSameDays, nearestOccurrence } from "./time-of-day.ts";
import { hasSameLocalTimes, movedOccurrence } from "./zone-change.ts";

/** What an upsert stores. */
export interface ScheduleChange {
  /** `amend` leaves a due occurrence to the workers. The others drop it, so it must be fired first. */
  readonly mode: UpsertMode;
  /** Whether the count of jobs starts again. */
  readonly isRestart: boolean;
  readonly plan: RepeatPlan;
  /** The next occurrence. With `amend`, the server uses it only if the schedule had ended. */
  readonly firstAtMs: number;
  /** The stored rule, unless there is none that this process can read. */
  readonly old: Recurrence | undefined;
}

/** The stored rule, and the time of the change. */
interface Before {
  readonly old: Recurrence;
  readonly nowMs: number;
  /** False if the caller asks to start again right now, which is no mere new time of day. */
  readonly mayRetime: boolean;
}

/** How a schedule with the same period goes on. */
interface Continuation extends Pick<ScheduleChange, "mode" | "firstAtMs"> {
  readonly moved?: ZoneMove | undefined;
  readonly isRestart?: boolean;
}

/** The time of an upsert on two clocks. The caller's is the one that `new Date()` has read. */
export interface UpsertTime {
  readonly serverMs: number;
  readonly callerMs: number;
}

/** Plans the upsert of `wanted`. */
export function scheduleChange(stored: ShownRepeat | undefined, wanted: RepeatPlan, time: UpsertTime): ScheduleChange {
  const { serverMs, callerMs } = time;
  const storedRule = stored && readRule(stored.record.get("rule") ?? "");
  // An upsert must be able to replace a rule that cannot be read.
  const old = storedRule instanceof Recurrence ? storedRule : undefined;
  // A worker may have fired since the time was read, and on a cluster another node's clock may have supplied it.
  const lastSlotMs = wholeOf(stored?.record.get("last_slot")) ?? 0;
  const nowMs = lastSlotMs > serverMs + LATE_MS_MAX ? serverMs : Math.max(serverMs, lastSlotMs);
  const startsNow = isPresent(wanted, callerMs);
  const isRunning = stored !== undefined && keptOccurrence(stored) !== ENDED_AT;
  const keepsStart = startsNow && isRunning && !wanted.isImmediate;
  const plan = keepsStart ? withKeptStart(wanted, old) : withKeptLocalTime(wanted, old);
  const { recurrence, policy, isImmediate } = plan;
  const mayRetime = !(startsNow && isImmediate);
  const kept = stored && old && continuation(stored, plan, { old, nowMs, mayRetime });
  if (kept === undefined) {
    // What an unreadable rule owes cannot be fired from here.
    const mode = old === undefined && !isImmediate ? "amend" : "replace";
    const isNew = stored === undefined || (old !== undefined && isUnused(stored));
    const startMs = isNew ? startInProgress(plan, nowMs) : undefined;
    const firstAtMs = startMs ?? (isImmediate ? nowMs : (recurrence.next(nowMs) ?? ENDED_AT));
    return { mode, isRestart: true, plan, firstAtMs, old };
  }
  const { moved, isRestart = false, ...next } = kept;
  return { ...next, isRestart, plan: moved ? { ...plan, policy: { ...policy, moved } } : plan, old };
}

/** Returns `undefined` for a new schedule, which has no run to take over. */
function continuation(stored: ShownRepeat, plan: RepeatPlan, before: Before): Continuation | undefined {
  const [old, { rule }] = [before.old.rule, plan.recurrence];
  if (stored.record.get("rule") === bytesOf(JSON.stringify(rule))) return afterSameRule(stored, plan, before);
  if (hasSameLocalTimes(old, rule)) return afterMove(stored, plan, before);
  // Nothing goes on after a used limit, so the caller must learn that a new plan needs a new ID.
  const isRetimed = before.mayRetime && runsLeft(stored) > 0 && hasSameDays(old, rule);
  return isRetimed ? afterNewTime(stored, plan, before) : undefined;
}

/**
 * The first run of a new calendar interval, if it is meant as the run for now. `startDate: new Date()` and today's date
 * have passed when the server reads them, and a subscription must not lose its first month to that. With `immediately`,
 * a start that the caller's clock has put just ahead must not add a second job.
 */
function startInProgress({ recurrence, isImmediate }: RepeatPlan, nowMs: number): number | undefined {
  const { start, local } = recurrence.rule;
  const firstMs = start === undefined || local === undefined ? undefined : recurrence.next(start - DAY_MS);
  if (firstMs === undefined) return undefined;
  const [fromMs, toMs] = isImmediate ? [nowMs, nowMs + LATE_MS_MAX] : [nowMs - DAY_MS, nowMs];
  return firstMs > fromMs && firstMs <= toMs ? firstMs : undefined;
}

function afterSameRule(stored: ShownRepeat, plan: RepeatPlan, { old, nowMs }: Before): Continuation {
  const { record } = stored;
  const moved = lastMove(policyOf(record.get("policy")), nowMs);
  const hasNewEnd = wholeOf(record.get("limit")) !== plan.limit || wholeOf(record.get("until")) !== plan.untilMs;
  // After a run now, the rule would go on with the local times that a move to the west has already had.
  const wouldRepeat = moved !== undefined && (old.next(nowMs) ?? ENDED_AT) < moved.to;
  if (plan.isImmediate && hasNewEnd && !wouldRepeat) return { mode: "replace", firstAtMs: nowMs };
  return { mode: "amend", firstAtMs: upcomingOccurrence(stored, old, nowMs), moved };
}

function afterMove(stored: ShownRepeat, { recurrence }: RepeatPlan, { old, nowMs }: Before): Continuation {
  const from = upcomingOccurrence(stored, old, nowMs);
  if (from === ENDED_AT) return { mode: "move", firstAtMs: ENDED_AT };
  // A schedule that fires in every hour goes by elapsed time, as it does when the clocks change.
  if (recurrence.isEveryHour) {
    const hasSkippedAhead = from !== old.next(nowMs);
    return { mode: "move", firstAtMs: recurrence.next(hasSkippedAhead ? from - 1 : nowMs) ?? ENDED_AT };
  }
  const to = movedOccurrence(from, old, recurrence) ?? ENDED_AT;
  return { mode: "move", firstAtMs: to, moved: recordedMove(stored, { at: nowMs, from, to }) };
}

function afterNewTime(stored: ShownRepeat, plan: RepeatPlan, { old, nowMs }: Before): Continuation | undefined {
  // A rule that only starts later has no run to take over, unless an earlier move has handed it one.
  if ((old.rule.start ?? 0) > nowMs && !lastMove(policyOf(stored.record.get("policy")), nowMs)) return undefined;
  const from = upcomingOccurrence(stored, old, nowMs);
  const nearest = from === ENDED_AT ? undefined : nearestOccurrence(from, old, plan.recurrence);
  if (nearest === undefined) return undefined;
  // A schedule that is corrected before its first run has none to repeat.
  const to = isUnused(stored) ? Math.min(nearest, plan.recurrence.next(nowMs) ?? ENDED_AT) : nearest;
  // Another limit may be the number of runs that are left, as for any new schedule.
  const isRestart = wholeOf(stored.record.get("limit")) !== plan.limit;
  const moved = recordedMove(stored, { at: nowMs, from, to });
  return { mode: isRestart ? "replace" : "move", isRestart, firstAtMs: to, moved };
}

/** A paused scheduler can be moved again while its next run is in the past. That run keeps its first time. */
function recordedMove({ record }: ShownRepeat, move: ZoneMove): ZoneMove {
  const earlier = move.from > move.at ? undefined : lastMove(policyOf(record.get("policy")), move.at);
  return { ...move, from: earlier?.from ?? move.from };
}

/** Whether a scheduler has neither run nor skipped an occurrence. */
function isUnused({ record }: ShownRepeat): boolean {
  return !record.has("last_slot") && !record.has("skip_slot");
}

/** The next occurrence whose time has not passed, as if the scheduler were neither paused nor ended. */
export function upcomingOccurrence(stored: ShownRepeat, recurrence: Recurrence, nowMs: number): number {
  const keptAtMs = keptOccurrence(stored);
  const move = lastMove(policyOf(stored.record.get("policy")), nowMs);
  // A run that a move has put in the past keeps its turn until the time that it had before.
  const isAhead = keptAtMs > nowMs || (keptAtMs === move?.to && keptAtMs <= move.at && nowMs < move.from);
  if (isAhead && keptAtMs !== ENDED_AT) return keptAtMs;
  // If the end date has ended it, nothing is left before that date, not even a run that the user has skipped.
  const isPastEnd = keptAtMs === ENDED_AT && runsLeft(stored) > 0;
  const endMs = isPastEnd ? (wholeOf(stored.record.get("until")) ?? 0) : 0;
  return recurrence.next(Math.max(nowMs, endMs, (move?.to ?? 0) - 1)) ?? ENDED_AT;
}

/** The stored next occurrence, which a paused scheduler keeps in its record. */
export function keptOccurrence({ nextAtMs, record }: ShownRepeat): number {
  return nextAtMs === ENDED_AT ? (wholeOf(record.get("paused")) ?? ENDED_AT) : nextAtMs;
}

/** How many more jobs the stored limit allows. */
export function runsLeft({ record }: ShownRepeat): number {
  return Math.max(0, (wholeOf(record.get("limit")) ?? Number.POSITIVE_INFINITY) - (wholeOf(record.get("fired")) ?? 0));
}

/**
 * A new rule counts its jobs from 0, so moving three instalments after the second would charge five.
 *
 * @throws EchoMQError `invalid_schedule` if `limit` exceeds what is left of the stored one, once a job has been added.
 */
export function assertLimitKept(id: string, stored: ShownRepeat, { limit = ENDED_AT }: RepeatPlan): void {
  const left = runsLeft(stored);
  if (limit <= left || !stored.record.has("last_slot")) return;
  throw new EchoMQError(
    "invalid_schedule",
    `The scheduler ${quote(id)} has ${left} left of its limit of ${stored.record.get("limit")}, and a new schedule would count from 0 again. ` +
      (left > 0 ? `To keep the total, pass limit: ${left} with it. ` : "") +
      "To start again, remove the scheduler first or use a new ID.",
    { details: { id, option: "limit", left } },
  );
}
