/**
 * Reduces error messages to causes, by masking the parts that vary from job to job.
 *
 * Invariant: {@link hasCause} is true for exactly the members of a group, because actions select jobs by it. When in
 * doubt, causes stay apart: an extra group is safer than a retry that reaches the jobs of another fault.
 */

import { hashOf } from "../../core/support/hash.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { MASK, STATUS, splitAtValues } from "./failure-values.ts";

/** Fixed text at the even indexes, and values between them. Joined, they are the name of a group. */
export type Cause = readonly string[];

/** Replaces a value that many messages together have shown to be data. Unlike a mask, it matches any value. */
const ANY = "⋯";

/** Codes repeat and IDs do not. Values are data above the first bound if few repeat, and above the second always. */
const CODES_MAX = 16;
const REPEATED_CODES_MAX = 100;

/** About how much of a message a cause spells out. A value counts as a fixed length, so that it cannot move the cut. */
const CHARACTERS_MAX = 500;
const VALUE_CHARACTERS = 10;

/** The cause of one failure. `suffix` has what is never masked, such as the error's code. */
export function causeOf(message: string | undefined, suffix = ""): Cause {
  const parts = splitAtValues(message || "No error was recorded");
  let [last, room] = [0, CHARACTERS_MAX];
  for (; last < parts.length - 1 && (parts[last] ?? "").length + VALUE_CHARACTERS < room; last += 2)
    room -= (parts[last] ?? "").length + VALUE_CHARACTERS;
  return [...parts.slice(0, last), shortened(parts.slice(last).join(""), room) + shortened(suffix, CHARACTERS_MAX)];
}

/** Whether a job's own cause belongs to the group of that name. */
export function hasCause(cause: Cause, name: string): boolean {
  let from = 0;
  for (const [at, part] of cause.entries()) {
    const expected = at % 2 === 1 && name.startsWith(ANY, from) ? ANY : part;
    if (!name.startsWith(expected, from)) return false;
    from += expected.length;
  }
  return from === name.length;
}

/**
 * Groups items by their causes, in their order, and masks what the causes together show to be data. The groups of
 * several batches can be merged again.
 */
export function mergeCauses<Item extends { readonly cause: Cause; readonly count: number }>(
  items: readonly Item[],
): { cause: Cause; members: Item[] }[] {
  const dataOf = new Map<Item, boolean[]>();
  const shapeOf = ({ cause }: Item) => JSON.stringify(cause.filter((_, at) => at % 2 === 0));
  for (const alike of Map.groupBy(items, shapeOf).values()) {
    const places = (alike[0] as Item).cause.map((_, at) => at % 2 === 1 && isData(alike, at));
    for (const item of alike) dataOf.set(item, places);
  }
  const groups = new Map<string, { cause: Cause; members: Item[] }>();
  for (const item of items) {
    const cause = item.cause.map((part, at) => (dataOf.get(item)?.[at] ? ANY : part));
    const group = groups.get(cause.join("")) ?? { cause, members: [] };
    group.members.push(item);
    groups.set(cause.join(""), group);
  }
  return [...groups.values()];
}

/** Whether messages that are otherwise alike have data at one place. Statuses are no evidence of that. */
function isData(alike: readonly { readonly cause: Cause; readonly count: number }[], at: number): boolean {
  const values = new Set(alike.map(({ cause }) => cause[at] ?? ""));
  if (values.has(ANY)) return true;
  const evidence = alike.filter(({ cause }) => !STATUS.test(cause[at] ?? ""));
  const jobs = evidence.reduce((sum, { count }) => sum + count, 0);
  // Each mask stands for an ID of its own.
  const masked = evidence.reduce((sum, { cause, count }) => sum + (cause[at] === MASK ? count : 0), 0);
  const distinct = masked + [...values].filter((value) => value !== MASK && !STATUS.test(value)).length;
  return values.size > 1 && distinct > Math.min(REPEATED_CODES_MAX, Math.max(CODES_MAX, jobs / 2));
}

/** A long text ends in a checksum, because what tells two faults apart may come late, as in a JSON body. */
function shortened(text: string, characters: number): string {
  return text.length <= characters ? text : `${text.slice(0, characters).toWellFormed()}… ${checksumOf(text)}`;
}

/** Tells texts apart without showing them. */
export function checksumOf(text: string): string {
  return `#${hashOf([bytesOf(text)])[0].toString(36)}`;
}
