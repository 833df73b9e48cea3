/**
 * One job of an input file, in any format.
 *
 * It holds the encoded payload, because a parsed one can take twenty times the memory.
 */

import { PAYLOAD_BYTES_MAX_DEFAULT } from "../../core/support/defaults.ts";
import { utf8Of } from "../../protocol/bytes.ts";
import { CliError } from "../cli-error.ts";

/** What positions count: the lines of JSON Lines, the items of a JSON array, or the rows of a spreadsheet. */
export type RecordUnit = "line" | "item" | "row";

/** A payload and its place in the input. */
export interface JobRecord {
  readonly unit: RecordUnit;
  /** One-based, as `--from-line` counts. */
  readonly position: number;
  /** Compact JSON in UTF-8. */
  readonly payload: Uint8Array;
}

/** Encodes a value. Throws CliError `bad_line` if it is too large once encoded: numbers such as `1e20` grow. */
export function jobRecord(unit: RecordUnit, position: number, value: unknown): JobRecord {
  const payload = utf8Of(JSON.stringify(value));
  if (payload.length > PAYLOAD_BYTES_MAX_DEFAULT) throw tooLong(`${unit} ${position}`);
  return { unit, position, payload };
}

/** The error for input above the payload limit. */
export function tooLong(where: string, code = "bad_line"): CliError {
  return new CliError("usage", `${where} exceeds the payload limit of ${PAYLOAD_BYTES_MAX_DEFAULT} bytes`, { code });
}

/** The error for input that cannot become a job. */
export function badRecord(message: string, cause?: unknown): CliError {
  return new CliError("usage", message, { code: "bad_line", cause });
}
