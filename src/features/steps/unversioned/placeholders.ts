/**
 * What a step returns when a replay skips it. The handler may use that result, so replays try several values in turn.
 */

/** How many placeholders there are. */
export const PLACEHOLDERS = 3;

/** How often the last placeholder can be used. That ends a loop such as `while (node.parent) node = node.parent`. */
const USES_MAX = 10_000;

/**
 * Returns a placeholder by its number:
 *
 * 0. `undefined`.
 * 1. An empty array, which can be destructured.
 * 2. A value whose every property and call gives itself again. Using it throws unless `isUsable` allows it, so that no
 *    work rests on it.
 */
export function placeholder(number: number, isUsable: () => boolean): unknown {
  if (number < 2) return number === 0 ? undefined : Object.freeze([]);
  let uses = 0;
  const anything: unknown = new Proxy(() => anything, {
    get(_, key) {
      if (key === "then") return undefined;
      if (++uses > USES_MAX || !isUsable()) throw new TypeError("This step was skipped, and has no result");
      if (key === Symbol.toPrimitive) return () => Number.NaN;
      return key === Symbol.iterator ? () => [].values() : anything;
    },
  });
  return anything;
}
