/**
 * Detects thenables, so that plain values can skip an `await`.
 */

/** Whether a value has a `then` method. Errors from a `then` getter propagate. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return (
    (typeof value === "object" || typeof value === "function") &&
    value !== null &&
    typeof (value as { then?: unknown }).then === "function"
  );
}
