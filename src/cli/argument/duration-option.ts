/**
 * Parses command-line durations.
 */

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
