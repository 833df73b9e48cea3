/**
 * Parses command-line durations.
 */

import { timeMs } from "../../core/support/due-time.ts";
import { type Duration, durationMs, lacksUnit } from "../../core/support/duration.ts";
import { EchoMQError } from "../../protocol/errors.ts";

/** Creates an option parser that returns ms. The parser throws EchoMQError `invalid_option`. */
export function durationOption(flag: string): (text: string) => number {
  return (text) => {
    // Most commands take seconds and the library takes milliseconds, so a bare number is ambiguous here.
    if (!lacksUnit(text) || Number(text) === 0) return durationMs(text as Duration, flag);
    throw new EchoMQError("invalid_option", `${flag} needs a unit, such as ${Number(text)}ms or ${Number(text)}s.`);
  };
}

/** Like {@link durationOption}, but also takes an ISO time with an offset. */
export function dueOption(flag: string): (text: string) => number | Date {
  return (text) => {
    const atMs = timeMs(text, flag);
    return atMs === undefined ? durationOption(flag)(text) : new Date(atMs);
  };
}
