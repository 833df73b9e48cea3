/** Explains the usual reasons why a CSV row does not match a job's schema. */

import type { SchemaIssue } from "../../../features/payload/schema.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";

const COLUMNS_SHOWN = 30;

/** Standard Schema gives an issue no code, so this matches how the common validators word a wrong type. */
const WANTS_OTHER_TYPE = /\b(?:expected|must be)(?: an?)? `?(number|int|integer|boolean)\b/i;

/** The schema has already converted the cell, and rejects its value. */
const IS_CONVERTED = /\bNaN\b|\bnumber to be\b|\breceived number\b/;

/** Returns sentences to append to the error of a row, or an empty string. */
export function schemaAdvice(error: unknown, row: object): string {
  const issues = isEchoMQError(error, "invalid_payload") ? error.details["issues"] : undefined;
  const columns = Object.keys(row);
  const advice = new Set<string>();
  for (const { path: [first] = [], message, expected } of (issues ?? []) as (SchemaIssue & { expected?: unknown })[]) {
    if (first === undefined) continue;
    const type = WANTS_OTHER_TYPE.exec(`${message} expected ${String(expected)}`)?.[1];
    if (!columns.includes(String(typeof first === "object" ? first.key : first))) {
      const names = columns.slice(0, COLUMNS_SHOWN).map((name) => quote(name));
      advice.add(`. The columns are ${names.join(", ")}${columns.length > COLUMNS_SHOWN ? " and more" : ""}`);
    } else if (type !== undefined && !IS_CONVERTED.test(message)) {
      // Plain coercion would turn "false" into true, and an empty cell into 0.
      const example = type === "boolean" ? "z.stringbool()" : "z.string().min(1).pipe(z.coerce.number())";
      advice.add(`. CSV cells are text: convert them in the schema, as ${example} does, or use JSON Lines`);
    }
  }
  return [...advice].join("");
}
