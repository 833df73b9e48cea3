/**
 * Converts the `tz` option to a name that `Intl` reads as the user meant it. Stored schedules are not checked again.
 */

import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";

/** Abbreviations that `Intl` resolves to an unexpected place: the usual meaning, then that of `Intl`. */
const MISLEADING: ReadonlyMap<string, string> = new Map([
  ["ART", "America/Buenos_Aires or Africa/Cairo"],
  ["AST", "America/Halifax or America/Anchorage"],
  ["BST", "Europe/London or Asia/Dhaka"],
  ["ECT", "America/Guayaquil or Europe/Paris"],
  ["NST", "America/St_Johns or Pacific/Auckland"],
  ["SST", "Pacific/Pago_Pago or Pacific/Guadalcanal"],
]);

/** Returns the name to store. Throws `invalid_time_zone` for a non-string or a misleading abbreviation. */
export function zoneName(tz: unknown): string {
  if (typeof tz !== "string") {
    throw new EchoMQError("invalid_time_zone", `tz must be a time zone name such as "Europe/Berlin", not ${quote(tz)}`);
  }
  const name = tz.trim();
  const meanings = MISLEADING.get(name.toUpperCase());
  if (meanings !== undefined) {
    const message = `The time zone ${quote(tz)} is ambiguous. Use a name such as ${meanings}.`;
    throw new EchoMQError("invalid_time_zone", message, { details: { value: tz } });
  }
  const [, sign, hours] = /^(?:UTC|GMT) ?([+-])0?([1-9]|1[0-4])(?::?00)?$/i.exec(name) ?? [];
  // The Etc zones count westwards, so their sign is reversed.
  if (hours !== undefined) return `Etc/GMT${sign === "+" ? "-" : "+"}${hours}`;
  if (/^(?:Z|UTC[+-]00?(?::?00)?)$/i.test(name)) return "UTC";
  return name.includes("/") ? name.replaceAll(" ", "_") : name;
}
