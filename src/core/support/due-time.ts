/**
 * Parses the time at which a job is due: a duration from now, an exact time, or the text that a stored one becomes.
 *
 * `Date.parse` alone would use the system time zone, and read 30 February as March.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { checkedDelayMs, type DurationInput, MEANT_AS_TIME } from "./duration.ts";
import { type ExactTime, exactMs, temporalAsText } from "./time-values.ts";
import { unlessThrown } from "./unless-thrown.ts";

/**
 * A duration from now, an {@link ExactTime}, or an ISO 8601 time with an offset. The compiler checks a literal, and
 * leaves a value of type `string` to the call.
 */
export type DueTime<Text extends string = never> =
  DurationInput | ExactTime | TimeText | (string extends Text ? Text : never);

/** Unix milliseconds, an {@link ExactTime}, or the text that a stored one becomes. */
export type PointInTime = number | ExactTime | TimeText;

type TimeText = `${number}-${number}-${number}T${string}`;

/** A checked {@link DueTime}. An absolute time stays absolute, so that the server's clock decides. */
export interface Due {
  readonly mode: "in" | "at";
  readonly ms: number;
}

/** What the text of a date says. */
export interface IsoTime {
  /** NaN for a month, time or zone that does not exist. */
  readonly ms: number;
  readonly hasTime: boolean;
  /** Whether the text names an exact time, by `Z`, an offset or a zone. */
  readonly hasOffset: boolean;
  /** An offset that is written in digits, as `+01:00`. */
  readonly offset: string | undefined;
  /** The zone in brackets, as in the text of a `Temporal.ZonedDateTime`. */
  readonly zone: string | undefined;
}

/** ISO 8601, also as databases and Temporal print it: the date, the time, the offset, the zone and the calendar. */
const ISO =
  /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|UTC|GMT|[+-]\d\d(?::?\d\d)?)?)?(?:\[!?([\w/:+-]+)\])?(?:\[!?u-ca=[a-z\d-]+\])?$/i;

/** @throws EchoMQError `invalid_option`. */
export function checkedDue(value: DueTime<string>, name: string): Due {
  const atMs = timeMs(value, name);
  return atMs === undefined
    ? { mode: "in", ms: checkedDelayMs(value as DurationInput, name) }
    : { mode: "at", ms: atMs };
}

/**
 * Returns the Unix ms of an {@link ExactTime}, or of a string that is meant as a time. Returns `undefined` for any
 * other value.
 *
 * @throws EchoMQError `invalid_option` for an invalid time, and for one without an offset.
 */
export function timeMs(value: unknown, name: string): number | undefined {
  const invalid = (problem: string) =>
    new EchoMQError("invalid_option", `${name} ${problem}`, { details: { option: name } });
  const exact = exactMs(value);
  if (exact !== undefined) {
    if (Number.isSafeInteger(exact)) return Math.max(0, exact);
    throw invalid("is an invalid Date");
  }
  const text = temporalAsText(value);
  if (typeof text !== "string" || !MEANT_AS_TIME.test(text)) return undefined;
  const { ms = Number.NaN, hasOffset = false } = readIso(text) ?? {};
  if (hasOffset && !Number.isNaN(ms) && !hasImpossibleDay(text.trim())) return Math.max(0, ms);
  throw invalid(`needs a valid time with an offset, such as "2026-03-29T06:00:00Z", not ${quote(value)}`);
}

/** The Unix ms of a {@link PointInTime}, and NaN for any other value, so that the caller words the error. */
export function pointMs(value: unknown): number {
  if (typeof value === "number") return value;
  return exactMs(value) ?? unlessThrown(() => timeMs(value, "")) ?? Number.NaN;
}

/** Reads an ISO date, as UTC if it has neither an offset nor a zone. Returns `undefined` for other text. */
export function readIso(text: string): IsoTime | undefined {
  const [, day, time, offset, zone] = ISO.exec(text.trim()) ?? [];
  if (day === undefined) return undefined;
  const [, hours, minutes = "00"] = /^([+-]\d\d):?(\d\d)?$/.exec(offset ?? "") ?? [];
  const numeric = hours === undefined ? undefined : `${hours}:${minutes}`;
  const local = `${day}T${time ?? "00:00"}`;
  // An offset decides even beside a zone, so a stored time does not move or fail when that zone's rules change.
  const ms =
    offset === undefined && zone !== undefined
      ? (unlessThrown(() => Temporal.ZonedDateTime.from(`${local}[${zone}]`).epochMilliseconds) ?? Number.NaN)
      : Date.parse(local + (numeric ?? "Z"));
  return { ms, hasTime: time !== undefined, hasOffset: (offset ?? zone) !== undefined, offset: numeric, zone };
}

/** Whether the text starts with a year, month and day that are not in the calendar. */
export function hasImpossibleDay(text: string): boolean {
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  if (day === undefined) return false;
  const date = new Date(day);
  return Number.isNaN(date.getTime()) || !date.toISOString().startsWith(day);
}
