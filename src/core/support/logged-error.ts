/**
 * Decides what a log may show of a thrown value.
 *
 * The errors of HTTP clients and database drivers carry their request, its token or a row, in objects and in text
 * fields. No list of such properties is complete, so this copies the few that are known to be harmless.
 */

import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { innerErrors, innermostCause } from "../../protocol/inner-errors.ts";
import { memberOf } from "../../protocol/member-of.ts";
import { withoutRejectedValues } from "../../protocol/mismatch-text.ts";
import { headlineOf } from "./error-headline.ts";
import { cut, keysOf, MESSAGE_CHARACTERS_MAX, stackLines, stackOf } from "./error-text.ts";

/** Limits on the levels of causes and details, and on all objects together. */
const DEPTH_MAX = 5;
const OBJECTS_MAX = 50;
/** Limits on an array in the details, on a stack, and on a name or code. */
const ITEMS_MAX = 1000;
const FRAMES_MAX = 50;
const STACK_CHARACTERS_MAX = 16_384;
const NAME_CHARACTERS_MAX = 200;

/** From where JSON starts to the end of its line. */
const STORED_OBJECT = /(?<=^|: |threw |caused by |includes )(?:\{"|\[[{["]|\[(?:-?[\d.]+|null|true|false),).*/s;
const FRAME = /^[ |]+at /;

/**
 * Copies an error's name, message, stack, code, numbers and inner errors. An `EchoMQError` also keeps its class and
 * details. The parts of a `SuppressedError` become `errors`, which loggers know. Any other object becomes a short
 * description. Never throws.
 */
export function loggedError(thrown: unknown, seen = new Set<unknown>(), depth = 0): unknown {
  if (typeof thrown === "function") return "a function";
  if (typeof thrown === "bigint" && !Number.isFinite(Number(thrown))) return causeText(thrown);
  if (typeof thrown === "string") return withoutObjects(cut(thrown, MESSAGE_CHARACTERS_MAX));
  if (typeof thrown !== "object" || thrown === null) return thrown;
  seen.add(thrown);
  try {
    const error = withoutRejectedValues(thrown) as object;
    const message = memberOf(error, "message");
    if (typeof message !== "string") return describeObject(error);
    const { cause: next, members, group } = innerErrors(error);
    const copy = copyOf(error, message, group !== undefined);
    const inner = (values: readonly unknown[]) =>
      values.flatMap((value) =>
        seen.has(value) || seen.size >= OBJECTS_MAX ? [] : [loggedError(value, seen, depth + 1)],
      );
    // The last level goes to the innermost cause, which says the most.
    const cause = next !== undefined && depth + 1 === DEPTH_MAX ? innermostCause(error) : next;
    if (cause !== undefined && depth < DEPTH_MAX) for (const each of inner([cause])) hide(copy, "cause", each);
    if (copy instanceof AggregateError && depth <= DEPTH_MAX) copy.errors = inner(members);
    if (!isEchoMQError(error)) return copy;
    // The details of a schema mismatch are hidden from printing, and stay so.
    if (!Object.keys(error).includes("details")) return hide(copy, "details", error.details);
    return Object.assign(copy, { details: loggedDetail(error.details, seen, depth) });
  } catch {
    return "an object that cannot be read";
  }
}

/** The line of a thrown value that says what went wrong. Later lines hold data, such as the values of a query. */
export function loggedHeadline(thrown: unknown): string {
  // EchoMQ's own messages end in advice, which must not be cut off.
  return headlineOf(
    causeText(loggedError(thrown)),
    isEchoMQError(thrown) ? { characters: MESSAGE_CHARACTERS_MAX } : {},
  );
}

/** Removes thrown objects from a stored error, or from a message that quotes one. A job stores them as JSON. */
export function withoutObjects(text: string): string {
  const lines = text.split("\n").map((line, at, all) => {
    // An error with frames has chosen its message. Only EchoMQ's own quote what was stored.
    const isMessage = FRAME.test(all[at + 1] ?? "") && !line.includes("EchoMQError: ");
    return isMessage ? line : line.replace(STORED_OBJECT, "an object");
  });
  return lines.join("\n");
}

/** Copies the parts of an error that hold no other value. */
function copyOf(error: object, whole: string, isGroup: boolean): Error {
  const [name, code] = ["name", "code"].map((key) => {
    const value = memberOf(error, key);
    return typeof value === "string" ? value.slice(0, NAME_CHARACTERS_MAX) : Number.isFinite(value) ? value : undefined;
  });
  const stack = stackOf(error);
  const frames = stackLines(error, FRAMES_MAX);
  const short = cut(whole, MESSAGE_CHARACTERS_MAX);
  const message = name === "EchoMQError" || frames === "" ? withoutObjects(short) : short;
  let copy = isGroup ? new AggregateError([], message) : new Error(message);
  if (isEchoMQError(error)) {
    copy = Object.assign(new EchoMQError("internal", message), { retryable: error.retryable });
    Object.setPrototypeOf(copy, Object.getPrototypeOf(error) as object);
  }
  if (typeof name === "string" && name !== copy.name) copy.name = name;
  // A stack repeats the message as it first was, which the application may have replaced since.
  const isIntact = message === whole && stack.length <= STACK_CHARACTERS_MAX && stack.includes(`${whole}\n    at `);
  copy.stack = isIntact ? stack : `${copy.name}: ${message}\n${frames}`.trimEnd();
  const numbers = [...keysOf(error), "status", "statusCode"]
    .filter((key) => !(key in copy))
    .map((key) => [key, memberOf(error, key)] as const)
    .filter(([, value]) => typeof value === "number");
  return Object.assign(copy, Object.fromEntries(numbers), code !== undefined && { code });
}

function loggedDetail(detail: unknown, seen: Set<unknown>, depth: number): unknown {
  if (typeof detail !== "object" || detail === null) return loggedError(detail);
  if (depth > DEPTH_MAX || seen.size >= OBJECTS_MAX) return describeObject(detail);
  const isPlain = Object.getPrototypeOf(detail) === Object.prototype && !("stack" in detail && "message" in detail);
  if (!isPlain && !Array.isArray(detail)) return loggedError(detail, seen, depth + 1);
  seen.add(Symbol());
  // `value` is an argument that a call has rejected, which may be a job's data in the wrong position.
  const copy = (member: unknown, key: unknown) =>
    key === "value" ? loggedError(member, seen, depth + 1) : loggedDetail(member, seen, depth + 1);
  if (Array.isArray(detail)) return detail.slice(0, ITEMS_MAX).map(copy);
  return Object.fromEntries(keysOf(detail).map((key) => [key, copy(memberOf(detail, key), key)]));
}

/** Names an object that is no error, by its code and status at most. Even its keys can be data. */
function describeObject(object: object): string {
  const parts = ["code", "status", "statusCode"].flatMap((key) => {
    const value = memberOf(object, key);
    const isShown = typeof value === "number" || (typeof value === "string" && key === "code");
    return isShown ? [`${key} ${String(value).slice(0, NAME_CHARACTERS_MAX)}`] : [];
  });
  if (memberOf(object, Symbol.toStringTag) === "Response")
    return `Response: HTTP ${Number(memberOf(object, "status"))}`;
  return parts.length === 0 ? "an object" : `an object with ${parts.join(", ")}`;
}

function hide(error: Error, name: string, value: unknown): Error {
  return Object.defineProperty(error, name, { value, enumerable: false, writable: true, configurable: true });
}
