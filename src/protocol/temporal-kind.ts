/** Recognises a Temporal value by its tag, which also works for one from a polyfill or another realm. */

const PREFIX = "Temporal.";

/** The name of a Temporal value's class, such as `"Duration"`; `undefined` for any other value. */
export function temporalKind(value: unknown): string | undefined {
  const tag: unknown = typeof value === "object" && value !== null && Reflect.get(value, Symbol.toStringTag);
  return typeof tag === "string" && tag.startsWith(PREFIX) ? tag.slice(PREFIX.length) : undefined;
}
