/**
 * Recognises a library's own machinery in a result, such as `_types` in what `pool.query` of `pg` returns.
 *
 * The rule is narrow on purpose. If every function were left out, an axios response could be stored, and with it its
 * request's `Authorization` header. And `{ amount: cart.total }`, with a forgotten call, would lose its amount.
 */

import { isContainer } from "./hidden-parts.ts";

/** Whether this is a class instance's `_property` with a function at any depth. `value` must have no cycle. */
export function isInternalProperty(owner: object, key: string, value: unknown): boolean {
  return key.startsWith("_") && !isContainer(owner) && holdsFunction(value);
}

function holdsFunction(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return typeof value === "function";
  // An object with `toJSON`, such as a decimal number, has chosen what is stored.
  return typeof Reflect.get(value, "toJSON") !== "function" && Object.values(value).some(holdsFunction);
}
