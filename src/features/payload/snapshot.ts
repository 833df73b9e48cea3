/**
 * Copies a value that is encoded later, so that it is stored as it was at the call, whatever its owner does meanwhile.
 *
 * `structuredClone` would drop classes and their `toJSON`, and throw for what the encoder has its own rules about. This
 * copy never throws, and the encoder treats it as it would have treated the original.
 */

import { ORDINARY, withLosses } from "./lost-parts.ts";
import { RULES, splitValue } from "./split-value.ts";

/** How a value will be encoded. Only a custom codec knows what it reads of a class instance, so that is not copied. */
export type Encoding = "json" | "custom";

/** One copy in progress. `copies` keeps shared parts shared, and ends cycles. */
interface Walk {
  readonly encoding: Encoding;
  readonly copies: Map<object, unknown>;
}

/** Returns a deep copy. Parts that cannot be copied are shared with the original. */
export function snapshot<Value>(value: Value, encoding: Encoding): Value {
  return typeof value === "object" ? (copyOf(value, { encoding, copies: new Map() }) as Value) : value;
}

function copyOf(part: unknown, walk: Walk): unknown {
  if (typeof part !== "object" || part === null) return part;
  if (walk.copies.has(part)) return walk.copies.get(part);
  try {
    return copyBuiltIn(part, walk) ?? copyObject(part, walk);
  } catch {
    // A getter or `toJSON` has thrown, the part is lost (lost-parts.ts), or the stack is full. The encoder decides.
    walk.copies.set(part, part);
    return part;
  }
}

function copyBuiltIn(part: object, walk: Walk): object | undefined {
  // The `slice` of a `Buffer` would share its memory.
  if (ArrayBuffer.isView(part)) return Uint8Array.prototype.slice.call(part);
  const prototype = Reflect.getPrototypeOf(part);
  if (prototype === Date.prototype) return new Date((part as Date).getTime());
  if (walk.encoding === "json") return undefined;
  if (prototype === Map.prototype) return new Map(copyOf([...(part as Map<unknown, unknown>)], walk) as []);
  return prototype === Set.prototype ? new Set(copyOf([...(part as Set<unknown>)], walk) as []) : undefined;
}

function copyObject(part: object, walk: Walk): unknown {
  const keys = Reflect.ownKeys(part);
  const { toJSON } = part as { readonly toJSON?: unknown };
  if (walk.encoding === "json" && typeof toJSON === "function") {
    const { kept, losses } = splitValue(part, { ...RULES.copy, convertBytes: (bytes) => copyOf(bytes, walk) });
    return withLosses(kept, losses, new Set());
  }
  const isArray = Array.isArray(part);
  if (!isArray && Object.prototype.toString.call(part) !== "[object Object]") return part;
  if (walk.encoding === "custom" && isInstance(part)) return part;
  const copy = Object.setPrototypeOf(isArray ? [] : {}, Reflect.getPrototypeOf(part)) as object;
  walk.copies.set(part, copy);
  for (const key of keys) {
    const own = Reflect.getOwnPropertyDescriptor(part, key) ?? {};
    const isStored = own.enumerable === true && typeof key === "string";
    Object.defineProperty(copy, key, isStored ? { ...ORDINARY, value: copyOf(Reflect.get(part, key), walk) } : own);
  }
  return copy;
}

/** Counts prototypes instead of comparing them, because each realm has its own. */
function isInstance(object: object): boolean {
  let count = 0;
  for (let next = Reflect.getPrototypeOf(object); next !== null; next = Reflect.getPrototypeOf(next)) count += 1;
  return count > (Array.isArray(object) ? 2 : 1);
}
