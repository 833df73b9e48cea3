/**
 * Leaves the IDs out of the names of a large run's steps. The page shares this file.
 *
 * Random IDs do not compress, so 2,000 UUIDs are larger than all the rest of a run. Their steps form a closed group,
 * which shows none of them. The page asks for the whole names when it needs one.
 */

/** A UUID, a long word that mixes letters and digits, or a number. Steps that differ only in these form a group. */
export const VARIABLE: RegExp = /[\da-f]{8}-[\da-f-]{27}|(?<![a-z\d])(?=[a-z]*\d+[a-z])[a-z\d]{8,}|\{0\}|\d+/gi;

/** `chunk-7` gives `chunk-*`, and `notify:ada` gives `notify:*`. */
export function namePattern(name: string): string {
  const pattern = name.replace(VARIABLE, "*");
  return pattern === name ? name.replace(/([:/])[^:/]+$/, "$1*") : pattern;
}

/** Takes the place of an ID. A step's own name cannot have braces. */
export const OMITTED_ID = "{0}";

/** A shorter number is a counter, which compresses well. */
const LONG_WORD = /[a-z\d]{7}/i;

/** Fewer steps with the same short name are not worth a second request. */
const STEPS_MIN = 100;

/** Renames the steps, and returns whether it has changed any. */
export function shortenNames(steps: readonly { name: string }[]): boolean {
  const groups = new Map<string, { name: string }[]>();
  for (const step of steps.filter(({ name }) => LONG_WORD.test(name))) {
    const name = step.name.replace(VARIABLE, (part) => (LONG_WORD.test(part) ? OMITTED_ID : part));
    if (name === step.name) continue;
    if (!groups.has(name)) groups.set(name, []);
    groups.get(name)?.push(step);
  }
  const large = [...groups].filter(([, members]) => members.length >= STEPS_MIN);
  for (const [name, members] of large) for (const step of members) step.name = name;
  return large.length > 0;
}
