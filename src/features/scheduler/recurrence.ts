/**
 * Computes the occurrences (slots) of an interval, calendar or cron rule.
 *
 * They depend only on the rule, so all clients agree. `dst` handles clock changes:
 *
 * - missing: `shift` adds the gap's length (02:30 becomes 03:30 in a one-hour gap); `skip` drops the occurrence.
 * - repeated: `first`, `last` or `both`.
 *
 * Local times that map to one timestamp are one occurrence.
 */

import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import {
  CALENDAR_END_MS,
  calendarInterval,
  calendarText,
  calendarTimes,
  type LocalTimes,
} from "./cron/calendar-interval.ts";
import { CronPattern } from "./cron/cron-pattern.ts";
import { TimeZone, type ZoneSegment } from "./cron/time-zone.ts";

/** How to treat local times that daylight saving skips or repeats. */
export interface DstRule {
  /** Default `shift`: later by the length of the gap. */
  readonly missing?: "shift" | "skip";
  /** Default: `both` for a pattern that fires in every hour, otherwise `first`. */
  readonly repeated?: "first" | "last" | "both";
}

/** The stored schedule. */
export interface RecurrenceRule {
  /** The interval in ms. Mutually exclusive with `pattern`. */
  readonly every?: number;
  /** A cron pattern, or a calendar interval (cron/calendar-interval.ts). */
  readonly pattern?: string;
  /** Default `UTC`. */
  readonly tz?: string;
  readonly missing?: "skip";
  readonly repeated?: "first" | "last" | "both";
  /** Added to every occurrence, in ms. */
  readonly offset?: number;
  /** The earliest occurrence and the origin of intervals, in Unix ms. */
  readonly start?: number;
  /** The first local time of a calendar interval, represented as UTC. It takes the place of `start`. */
  readonly local?: number;
}

/** An occurrence and the local times skipped before it. */
export interface Slot {
  readonly atMs: number;
  /** Local times skipped by clock changes since the query time, capped at 100. */
  readonly missing: number;
  /** The timestamp that the last skipped time would have had under `shift`. */
  readonly missingAtMs: number;
}

/** Maximum skipped local times counted per gap. */
const MISSING_MAX = 100;

/** Search limit, far above what any pattern needs. */
const SEGMENTS_MAX = 12_000;

/** An upper bound on any zone's UTC offset, in ms. */
const OFFSET_MS_MAX = 26 * 3_600_000;

const RULE_TYPES = new Map(
  Object.entries({
    pattern: "string",
    tz: "string",
    every: "number",
    offset: "number",
    start: "number",
    local: "number",
  }),
);

/** Computes a rule's occurrences. */
export class Recurrence {
  readonly rule: RecurrenceRule;
  /**
   * The effective rule for repeated local times. The default is applied here instead of being stored, because storing
   * it would change existing rules at their next upsert.
   */
  readonly repeated: "first" | "last" | "both";
  /** Whether it is a cron pattern that matches all 24 hours. */
  readonly isEveryHour: boolean;
  readonly #pattern: LocalTimes | undefined;
  readonly #zone: TimeZone;

  /** @throws EchoMQError `invalid_pattern`, `invalid_time_zone`. */
  constructor(rule: RecurrenceRule) {
    this.rule = rule;
    this.#pattern = localTimesOf(rule);
    this.#zone = new TimeZone(rule.tz ?? "UTC");
    this.isEveryHour = this.#pattern?.isEveryHour === true;
    const isHourlyInZone = rule.tz !== undefined && this.isEveryHour;
    this.repeated = rule.repeated ?? (isHourlyInZone ? "both" : "first");
  }

  /** The first occurrence after a timestamp, if any. */
  after(ms: number): Slot | undefined {
    const { start = Number.NEGATIVE_INFINITY, offset = 0, local } = this.rule;
    const from = (local === undefined ? Math.max(ms, start - 1) : ms) - offset;
    if (from > CALENDAR_END_MS) return undefined;
    if (this.#pattern === undefined) return this.#onGrid(from, offset);
    const slot = this.#byPattern(this.#pattern, from);
    return slot === undefined || offset === 0 ? slot : { ...slot, atMs: slot.atMs + offset };
  }

  /** Like {@link Recurrence.after}, but returns only the timestamp. */
  next(ms: number): number | undefined {
    return this.after(ms)?.atMs;
  }

  #onGrid(from: number, offset: number): Slot | undefined {
    const { every = 0, start = 0 } = this.rule;
    if (every <= 0) return undefined;
    const steps = Math.floor((from - start) / every) + 1;
    const atMs = start + Math.max(steps, 0) * every + offset;
    return atMs > CALENDAR_END_MS ? undefined : { atMs, missing: 0, missingAtMs: 0 };
  }

  #byPattern(pattern: LocalTimes, from: number): Slot | undefined {
    const { missing: rule = "shift" } = this.rule;
    const { repeated } = this;
    let missing = 0;
    let missingAtMs = 0;
    let segment = this.#zone.segmentAt(from);
    for (let count = 0; count < SEGMENTS_MAX; count++) {
      const local = plainLocal(pattern, segment, { from, repeated });
      const plain = local !== undefined && local < endOf(segment, repeated) ? local - segment.offsetMs : undefined;
      const shifted = shiftedSlots(pattern, segment, from, rule === "skip" ? MISSING_MAX : 1);
      const [first] = shifted;
      if (rule === "skip") {
        const before = shifted.filter((at) => plain === undefined || at <= plain);
        missing += before.length;
        missingAtMs = before.at(-1) ?? missingAtMs;
      } else if (first !== undefined && (plain === undefined || first < plain)) {
        return { atMs: first, missing, missingAtMs };
      }
      if (plain !== undefined) return { atMs: plain, missing, missingAtMs };
      const next = this.#segmentAfter(segment, local);
      if (next === undefined) return undefined;
      segment = next;
    }
    return undefined;
  }

  /**
   * Finds the next segment that may contain an occurrence. `local` is the first matching local time from this segment
   * onward. If clocks go back at the end of this segment, local times before `local` can recur.
   */
  #segmentAfter({ toMs, offsetMs, afterMs }: ZoneSegment, local: number | undefined): ZoneSegment | undefined {
    if (afterMs < offsetMs) return this.#zone.segmentAt(toMs);
    return local === undefined ? undefined : this.#zone.segmentAt(Math.max(toMs, local - OFFSET_MS_MAX));
  }
}

function localTimesOf({ pattern, local }: RecurrenceRule): LocalTimes | undefined {
  if (pattern === undefined) return undefined;
  const interval = calendarInterval(calendarText(pattern));
  return interval === undefined || typeof local !== "number"
    ? new CronPattern(pattern)
    : calendarTimes(interval, local);
}

/** The first matching local time after a timestamp, from this segment onward. */
function plainLocal(
  pattern: LocalTimes,
  { fromMs, offsetMs, beforeMs }: ZoneSegment,
  { from, repeated }: { readonly from: number; readonly repeated: "first" | "last" | "both" },
): number | undefined {
  // Repeated local times belong to the previous segment unless the rule says otherwise.
  const low = fromMs + (repeated === "first" ? Math.max(beforeMs, offsetMs) : offsetMs);
  return firstFrom(pattern, Math.max(low, from + 1 + offsetMs));
}

/** A segment's local end time, excluding repeated times that belong to the next segment. */
function endOf({ toMs, offsetMs, afterMs }: ZoneSegment, repeated: "first" | "last" | "both"): number {
  return toMs + (repeated === "last" ? Math.min(afterMs, offsetMs) : offsetMs);
}

/** The first occurrences after a timestamp that were shifted out of the gap before a segment. */
function shiftedSlots(pattern: LocalTimes, segment: ZoneSegment, from: number, most: number): number[] {
  const { fromMs, offsetMs, beforeMs } = segment;
  const slots: number[] = [];
  if (beforeMs >= offsetMs) return slots;
  const high = fromMs + offsetMs;
  let local = firstFrom(pattern, Math.max(fromMs + beforeMs, from + 1 + beforeMs));
  while (local !== undefined && local < high && slots.length < most) {
    slots.push(local - beforeMs);
    local = pattern.nextAfter(local);
  }
  return slots;
}

/** The first matching local time at or after the given one. */
function firstFrom(pattern: LocalTimes, localMs: number): number | undefined {
  return pattern.nextAfter(localMs - 1);
}

/**
 * Parses a stored rule.
 * @throws EchoMQError if it is invalid or unsupported on this platform.
 */
export function recurrenceOf(text: string): Recurrence {
  let rule: unknown;
  try {
    rule = JSON.parse(text);
  } catch (cause) {
    throw new EchoMQError("invalid_schedule", "The scheduler's stored rule is not valid JSON", { cause });
  }
  if (typeof rule !== "object" || rule === null) {
    throw new EchoMQError("invalid_schedule", "The scheduler's stored rule is not an object");
  }
  const [wrong] =
    Object.entries(rule).find(([name, value]) => typeof value !== (RULE_TYPES.get(name) ?? typeof value)) ?? [];
  if (wrong !== undefined)
    throw new EchoMQError("invalid_schedule", `The scheduler's stored rule has an invalid ${wrong}`);
  return new Recurrence(rule);
}

/** Like {@link recurrenceOf}, for the bytes of a rule. It returns the error of an invalid one. */
export function readRule(rule: Bytes): Recurrence | EchoMQError {
  try {
    return recurrenceOf(textOf(rule));
  } catch (error) {
    if (isEchoMQError(error)) return error;
    throw error;
  }
}
