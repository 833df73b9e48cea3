/**
 * Tells whether a step was called in a callback of `forEach`, which drops the promise of an `async` function. Only the
 * stack shows that: the step itself is awaited, like one in a branch that has lost a `Promise.race`.
 */

/** The frames of the step methods, and about eight of the handler. */
const FRAMES = 16;

declare const Error: { stackTraceLimit: number; captureStackTrace(target: object): void };

/** Captures the stack. That is cheap, because it is formatted only when the result is called. */
export function forEachTest(): () => boolean {
  const site: { stack?: unknown } = {};
  const limit = Error.stackTraceLimit;
  Reflect.set(Error, "stackTraceLimit", FRAMES);
  Error.captureStackTrace(site);
  Reflect.set(Error, "stackTraceLimit", limit);
  return () => /^\s*at (?:Array|Map|Set)\.forEach /m.test(String(site.stack));
}
