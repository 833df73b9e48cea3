/**
 * Parses command-line durations.
 */

import { Option } from "commander";
import { timeMs } from "../../core/support/due-time.ts";
import { type DurationInput, type DurationText, durationMs, lacksUnit } from "../../core/support/duration.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** Creates an option parser that returns ms. The parser throws EchoMQError `invalid_option`. */
export function durationOption(flag: string): (text: string) => number {
  return (text) => {
    // Most commands take seconds and the library takes milliseconds, so a bare number is ambiguous here.
    if (!lacksUnit(text) || Number(text) === 0) return durationMs(text as DurationInput, flag);
    throw new EchoMQError("invalid_option", `${flag} needs a unit, such as ${Number(text)}ms or ${Number(text)}s.`);
  };
}

/** Creates the option `flag <duration>`, whose value is in ms. */
export function durationFlag(flag: string, help: string): Option {
  return new Option(`${flag} <duration>`, help).argParser(durationOption(flag));
}

/** Like {@link durationFlag}, for an option of the library that needs a unit. Its value keeps one. */
export function keptFlag(flag: string, help: string): Option {
  return durationFlag(flag, help).argParser((text): DurationText => `${durationOption(flag)(text)}ms`);
}

/** Like {@link durationOption}, but also takes an ISO time with an offset. */
export function dueOption(flag: string): (text: string) => number | Date {
  return (text) => {
    const atMs = timeMs(text, flag);
    return atMs === undefined ? durationOption(flag)(text) : new Date(atMs);
  };
}

/** Takes only an ISO time with an offset, and returns Unix ms. `ageFlag` is the flag that takes a duration instead. */
export function timeOption(flag: string, ageFlag: string): (text: string) => number {
  return (text) => {
    const atMs = timeMs(text, flag);
    if (atMs !== undefined) return atMs;
    const message = `${flag} needs a time with an offset, such as 2030-01-31T09:00Z. For an age, use ${ageFlag}.`;
    throw new EchoMQError("invalid_option", message);
  };
}
