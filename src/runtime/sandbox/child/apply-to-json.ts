/** Cloning drops `toJSON` methods, so an ORM model would be stored with the very fields that its `toJSON` hides. */

/** Returns a copy with every `toJSON` applied. Dates and collections are left for the codec. Throws on cycles. */
export function applyToJson(value: unknown): unknown {
  if (typeof value !== "object" || value === null || value instanceof Date) return value;
  if ("toJSON" in value && typeof value.toJSON === "function") {
    const text: string | undefined = JSON.stringify(value);
    return text === undefined ? undefined : JSON.parse(text);
  }
  if (Array.isArray(value)) return value.map(applyToJson);
  if (Object.prototype.toString.call(value) !== "[object Object]") return value;
  return Object.fromEntries(Object.entries(value).map(([key, member]) => [key, applyToJson(member)]));
}
