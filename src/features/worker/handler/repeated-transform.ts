/** Finds a value that a schema has transformed, and would transform again because the handler writes it back. */

import { differences, memberAt, type Path } from "../../payload/added-members.ts";

/** A job's data and its replacement, each before and after the schema. All have the form in which they are stored. */
export interface SchemaPasses {
  readonly input: unknown;
  readonly output: unknown;
  /** What the schema makes of `output`; `undefined` if it rejects that. */
  readonly again: unknown;
  readonly written: unknown;
  readonly next: unknown;
}

/**
 * Returns the first path at which `written` has such a value. Trimmed text, parsed dates and defaults pass, because a
 * second pass leaves them alone. So does a member that the schema computes from others.
 */
export function findRepeatedTransform({ input, output, again, written, next }: SchemaPasses): Path | undefined {
  const unstable = again === undefined ? differences(input, output) : differences(output, again);
  // By place and transformed value: what a second pass makes of it.
  const repeats = new Map<string, Map<unknown, unknown>>();
  for (const path of unstable)
    repeats.getOrInsert(placeOf(path), new Map()).set(memberAt(output, path), memberAt(again, path));
  return differences(written, next).find((path) => {
    const value = memberAt(written, path);
    const known = repeats.get(placeOf(path));
    if (value === undefined || known?.has(value) !== true) return false;
    return again === undefined || Object.is(known.get(value), memberAt(next, path));
  });
}

/** The items of an array share one place, because a handler may drop some or reorder them. */
function placeOf(path: Path): string {
  return JSON.stringify(path.map((key) => (/^\d+$/.test(key) ? 0 : key)));
}
