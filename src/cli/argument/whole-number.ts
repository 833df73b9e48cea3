/**
 * Parses integer arguments.
 */

import { InvalidArgumentError, Option } from "commander";

/** Creates a parser for decimal integers in a range. It rejects `1e3`, `0x10`, signs and spaces. */
export function wholeNumber(range: { readonly min: number; readonly max: number }): (text: string) => number {
  return (text) => {
    const value = /^\d{1,16}$/.test(text) ? Number(text) : Number.NaN;
    if (value >= range.min && value <= range.max) return value;
    throw new InvalidArgumentError(`Expected an integer from ${range.min} to ${range.max}.`);
  };
}

/** Creates an option for an integer from 1 to `max`. Its help is `what`, followed by that range. */
export function countOption(flags: string, what: string, max: number): Option {
  return new Option(flags, `${what}, 1 to ${max}`).argParser(wholeNumber({ min: 1, max }));
}
