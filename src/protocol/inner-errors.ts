/**
 * Finds the errors inside an error: its `cause`, its `errors`, and both parts of a `SuppressedError`.
 *
 * Classes are recognised by name, because an error may come from another realm, a compiler's polyfill or a journal.
 * Nothing here throws, and the work is bounded.
 */

import { memberOf } from "./member-of.ts";

/** Limits on the members of one error, and on the errors that one search examines. Both also end a cycle. */
const MEMBERS_MAX = 10;
const ERRORS_MAX = 100;

/** What an error holds directly. */
export interface InnerErrors {
  readonly cause: unknown;
  /** Its first `errors`, or the parts of a `SuppressedError` in the order in which they were thrown. */
  readonly members: readonly unknown[];
  /** Not set for the `errors` of validators and API clients, which hold rejected values. */
  readonly group: "aggregate" | "suppressed" | undefined;
}

/** Returns what a thrown value holds directly. A stored or logged `SuppressedError` has its parts as `errors`. */
export function innerErrors(thrown: unknown): InnerErrors {
  const cause = memberOf(thrown, "cause") ?? undefined;
  const list = listOf(thrown);
  if (isSuppressed(thrown)) return { cause, members: list?.members ?? suppressedParts(thrown), group: "suppressed" };
  return { cause, members: [], group: undefined, ...list };
}

/**
 * Lists a thrown value and all errors inside it, each before its members and its cause.
 *
 * @param enters whether to look inside an error. It must not throw.
 */
export function errorsIn(thrown: unknown, enters: (error: unknown) => boolean = () => true): unknown[] {
  const found = new Set<unknown>();
  const visit = (error: unknown): void => {
    if (found.has(error) || found.size === ERRORS_MAX) return;
    found.add(error);
    if (!enters(error)) return;
    const { members, cause } = innerErrors(error);
    members.forEach(visit);
    if (cause !== undefined) visit(cause);
  };
  visit(thrown);
  return [...found];
}

/** Follows `cause`, or the first error of a `SuppressedError`, to the end. Returns `undefined` if there is none. */
export function innermostCause(thrown: unknown): unknown {
  let innermost: unknown;
  for (let level = 0; level < ERRORS_MAX; level++) {
    const { cause, members, group } = innerErrors(innermost ?? thrown);
    const next = cause ?? (group === "suppressed" ? members[0] : undefined);
    if (next === undefined || next === null) break;
    innermost = next;
  }
  return innermost;
}

/** Whether `using` has thrown this, because a resource failed to close during another error. */
export function isSuppressed(thrown: unknown): boolean {
  return memberOf(thrown, "name") === "SuppressedError";
}

/** Each further resource wraps the error again. A flat list keeps the handler's own error within any depth limit. */
function suppressedParts(thrown: unknown): unknown[] {
  const later: unknown[] = [];
  let first = thrown;
  do {
    later.unshift(memberOf(first, "error"));
    first = memberOf(first, "suppressed");
  } while (isSuppressed(first) && memberOf(first, "errors") === undefined && later.length < ERRORS_MAX);
  return [first, ...later].slice(0, MEMBERS_MAX);
}

function listOf(thrown: unknown): Omit<InnerErrors, "cause"> | undefined {
  const errors = memberOf(thrown, "errors");
  try {
    if (!Array.isArray(errors)) return undefined;
    // A subclass of `AggregateError` has its own name, but hides its `errors` as the built-in class does.
    const isHidden = Object.getOwnPropertyDescriptor(thrown, "errors")?.enumerable === false;
    const isAggregate = isHidden || memberOf(thrown, "name") === "AggregateError";
    return { members: Array.from(errors.slice(0, MEMBERS_MAX)), group: isAggregate ? "aggregate" : undefined };
  } catch {
    // It is a proxy, or the getter of an item throws.
    return undefined;
  }
}
