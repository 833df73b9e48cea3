/**
 * Validates a call's keys with the server's shape and layout rules.
 *
 * Keys are rebuilt from one queue name and compared whole, so a value cannot address another queue. These rules and the
 * transitions' checks are generated from `spec/` and compared by a property test. Argument values are left to the
 * server, which checks them between shape and layout.
 */

import { isValidId } from "./id.ts";
import { baseKey, splitQueueKey } from "./key.ts";
import { ID_BYTES } from "./shared-values.ts";
import { type KeyShape, VERBS, type Verb, type VerbShape } from "./verbs.generated.ts";

const ROW = "job:<id>";

/**
 * Returns the server's error text for a call with the wrong shape or key layout, or `undefined` if it is valid.
 *
 * `args` excludes the keys. As in the native module and embedded engine, the queue name must not be empty. A job key
 * must end in a valid ID. If an argument also carries the ID, they only need to match, since the transition validates
 * it.
 */
export function checkLayout(command: Verb, keys: readonly string[], args: readonly string[]): string | undefined {
  const shape = VERBS[command];
  if (!hasRightKeyCount(shape, keys)) return `ERR EMQ.${command} takes ${shape.keys.length} keys`;
  if (!hasRightArgumentCount(shape, args.length)) return `ERR wrong number of arguments for 'EMQ.${command}' command`;
  return isLaidOut(shape, keys, args) ? undefined : `ERR EMQ.${command} keys do not match the wire-4 layout`;
}

function hasRightKeyCount({ keys: fixed, moreKeys }: VerbShape, keys: readonly string[]): boolean {
  const extra = keys.length - fixed.length;
  // A released command that gained an optional base or wake key still rejects any other extra key as a wrong count.
  if (moreKeys.length === 1 && (moreKeys[0] === "" || moreKeys[0] === "wake"))
    return extra === 0 || (extra === 1 && keys.at(-1)?.endsWith(`}:${moreKeys[0]}`) === true);
  return moreKeys.length > 0 ? extra >= 0 : extra === 0;
}

function hasRightArgumentCount(shape: VerbShape, count: number): boolean {
  const fixed = shape.args.length;
  return count >= fixed && (shape.rest !== undefined || count <= fixed + shape.optional.length);
}

function isLaidOut(shape: VerbShape, keys: readonly string[], args: readonly string[]): boolean {
  const queue = splitQueueKey(keys[0] ?? "")?.queue;
  if (queue === undefined || queue === "") return false;
  const base = baseKey(queue);
  const rowAt = shape.keys.findIndex((key) => key.type === ROW && key.id === undefined);
  const rowId = rowAt < 0 ? "" : (keys[rowAt] ?? "").slice(-ID_BYTES);
  if (rowAt >= 0 && !isValidId(rowId)) return false;
  const fixed = shape.keys.length;
  const isOther = shape.keys.some((key, at) => key.or !== undefined && keys[at] === base + key.or);
  return (
    shape.keys.every((key, at) => keys[at] === base + typeOf(key, { args, rowId, isOther })) &&
    keys.slice(fixed).every((key) => shape.moreKeys.some((type) => isOfType(key, base, type)))
  );
}

/** Whether an extra key has the given type. `*` matches any key of the queue except the base key. */
function isOfType(key: string, base: string, type: string): boolean {
  if (type === ROW) return key === `${base}job:${key.slice(-ID_BYTES)}` && isValidId(key.slice(-ID_BYTES));
  return type === "*" ? key.startsWith(base) && key !== base : key === base + type;
}

/** The context needed to resolve a declared key's type. */
interface Place {
  readonly args: readonly string[];
  /** The job ID, if no argument carries it. */
  readonly rowId: string;
  /** Whether the call uses the alternative key types. */
  readonly isOther: boolean;
}

/** Resolves a declared key's type, substituting the ID or lane. */
function typeOf(key: KeyShape, { args, rowId, isOther }: Place): string {
  const type = isOther ? (key.or ?? key.type) : key.type;
  // Use a replacer function so that `$&` and similar sequences in an ID stay literal.
  return type.replace(/<\w+>/, () => (key.id === undefined ? rowId : (args[key.id] ?? "")));
}
