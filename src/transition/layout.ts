/**
 * Names the positions in a list that functions pass on, such as the reply of an `HMGET`. A list that stays in one
 * function is destructured instead.
 *
 * The Lua and Rust builds replace each use of a layout with a number or a list literal, so a name costs nothing there.
 */

/** The position of each name, and the names in order as `all`, which must not be changed. */
export type Layout<Name extends string> = Readonly<Record<Name, number>> & { readonly all: Name[] };

/**
 * Numbers the names in order. Declare the result as a top-level constant, from string literals and `...OTHER.all`.
 *
 * @example
 * const JOB = layout(["state", "group"]);
 * const job = readFields(s, row, JOB.all);
 * if (job[JOB.state] === "pending") …
 */
export function layout<const Name extends string>(all: Name[]): Layout<Name> {
  return Object.fromEntries([["all", all], ...all.map((name, at) => [name, at])]) as Layout<Name>;
}
