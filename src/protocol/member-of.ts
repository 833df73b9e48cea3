/** Reads the properties of thrown values, whose getters and proxy traps may throw again. */

/** Reads a property of any value. Never throws. */
export function memberOf(value: unknown, name: string | symbol): unknown {
  if (typeof value !== "object" || value === null) return undefined;
  try {
    return (value as Record<string | symbol, unknown>)[name];
  } catch {
    return undefined;
  }
}
