/** Copies thrown values to and from a sandbox. Cloning alone loses an error's name, code and control action. */

import { cut, errorText, keysOf, stackOf } from "../../core/support/error-text.ts";
import { type Control, controlOf, restoreControl } from "../../features/retry/control-error.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { innerErrors } from "../../protocol/inner-errors.ts";

/** A thrown value that can always be cloned. */
export type PackedError =
  | { readonly thrown: unknown }
  | {
      readonly name: string;
      readonly message: string;
      readonly stack: string | undefined;
      readonly fields: Readonly<Record<string, unknown>>;
      readonly isEchoMQ: boolean;
      readonly control: Control | undefined;
      readonly cause: PackedError | undefined;
      readonly errors: readonly PackedError[] | undefined;
    };

/** Bounds on inner errors, which also end cycles. */
const DEPTH_MAX = 5;
const ERRORS_MAX = 1000;

/** How many levels of a property are searched for parts that can be cloned, such as `response.headers.date`. */
const FIELD_DEPTH_MAX = 2;

/**
 * How much is cloned in all, so that an error cannot exhaust the heap on either side. A character or a byte counts as
 * one, and a member as {@link MEMBER_SIZE}.
 */
const SIZE_MAX = 2 ** 24;
const MEMBER_SIZE = 64;

interface Room {
  left: number;
  errors: number;
}

const MEMBER_KEYS = ["errors", "error", "suppressed"];

const BUILT_IN = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError];

/** Never throws. Properties that are too large or cannot be cloned become `undefined`. */
export function packError(error: unknown, depth = 0, room: Room = { left: SIZE_MAX, errors: ERRORS_MAX }): PackedError {
  try {
    if (!(error instanceof Error)) return { thrown: reserve(error, room) ? structuredClone(error) : errorText(error) };
    if (depth > DEPTH_MAX || room.errors-- <= 0) return { thrown: causeText(error) };
    const nested = (inner: unknown) => packError(inner, depth + 1, room);
    const { cause, members, group } = innerErrors(error);
    return {
      ...structuredClone({
        name: error.name,
        message: typeof error.message === "string" ? cut(error.message, SIZE_MAX) : "",
        stack: stackOf(error) || undefined,
      }),
      // A polyfill or a journal leaves the members enumerable, and their clones would replace the rebuilt ones.
      fields: clonedFields(error, FIELD_DEPTH_MAX, room, group === undefined ? [] : MEMBER_KEYS),
      isEchoMQ: isEchoMQError(error),
      control: controlOf(error),
      cause: cause === undefined ? undefined : nested(cause),
      errors: group === undefined ? undefined : members.map(nested),
    };
  } catch {
    return { thrown: causeText(error) };
  }
}

/** Rebuilds the thrown value. Built-in and EchoMQ errors keep their class. */
export function unpackError(packed: PackedError): unknown {
  if ("thrown" in packed) return packed.thrown;
  const { name, message, stack, fields, isEchoMQ, control, cause, errors } = packed;
  const members = errors?.map(unpackError);
  let error: Error;
  // The real code is among the fields.
  if (isEchoMQ) error = new EchoMQError("internal", message);
  else if (members === undefined) error = new (BUILT_IN.find((type) => type.name === name) ?? Error)(message);
  else if (name === "SuppressedError") error = suppressedError(members, message);
  else error = new AggregateError(members, message);
  Object.assign(error, fields, { name, stack }, cause === undefined ? {} : { cause: unpackError(cause) });
  if (control !== undefined) restoreControl(error, control);
  return error;
}

/** Nests the parts as `using` does. */
function suppressedError(parts: readonly unknown[], message: string): Error {
  const earlier = parts.length > 2 ? suppressedError(parts.slice(0, -1), message) : parts[0];
  return new SuppressedError(parts.at(-1), earlier, message);
}

/** HTTP clients put functions and sockets beside the status, so one such member must not lose the others. */
function clonedFields(
  object: object,
  depth: number,
  room: Room,
  omitted: readonly string[] = [],
): Record<string, unknown> {
  const cloned = (key: string) => {
    let value: unknown;
    try {
      value = Reflect.get(object, key);
      if (reserve(value, room)) return structuredClone(value);
    } catch {
      // Its members may still be cloned.
    }
    const hasParts = depth > 0 && typeof value === "object" && value !== null;
    return hasParts ? clonedFields(value as object, depth - 1, room) : undefined;
  };
  return Object.fromEntries(
    keysOf(object)
      .filter((key) => !omitted.includes(key))
      .map((key) => [key, cloned(key)]),
  );
}

/** Takes a value's size from `room`, or returns false if it does not fit. */
function reserve(root: unknown, room: Room): boolean {
  const values = new Set<unknown>([[root]]);
  let size = 0;
  for (const value of values) {
    const isBytes = ArrayBuffer.isView(value) || value instanceof ArrayBuffer;
    const isCollection = Array.isArray(value) || value instanceof Map || value instanceof Set;
    if (isBytes) size += value.byteLength;
    for (const member of isCollection ? (value as Iterable<unknown>) : Object.values(isBytes ? {} : (value ?? {}))) {
      size += MEMBER_SIZE + (typeof member === "string" ? member.length : 0);
      if (size > room.left) return false;
      if (typeof member === "object") values.add(member);
    }
  }
  if (size > room.left) return false;
  room.left -= size;
  return true;
}
