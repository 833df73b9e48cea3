/** Cloning drops `toJSON` methods, so an ORM model would be stored with the very fields that its `toJSON` hides. */

import { isInternalProperty } from "../../../features/payload/internal-property.ts";

/**
 * Returns a copy with every `toJSON` applied. Dates and collections are left for the codec. Throws on cycles.
 *
 * A result loses its internal properties here, because a clone has no classes by which the codec could find them.
 */
export function applyToJson(value: unknown, isResult: boolean): unknown {
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  if ("toJSON" in value && typeof value.toJSON === "function") {
    const text: string | undefined = JSON.stringify(value);
    return text === undefined ? undefined : JSON.parse(text);
  }
  if (Array.isArray(value)) return value.map((item) => applyToJson(item, isResult));
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  const entries = Object.entries(value).flatMap(([key, member]) => {
    const copy = applyToJson(member, isResult);
    return isResult && isInternalProperty(value, key, member) ? [] : [[key, copy] as const];
  });
  return Object.fromEntries(entries);
}
