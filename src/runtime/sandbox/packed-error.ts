/** Copies thrown values to and from a sandbox. Cloning alone loses an error's name, code and control action. */

import { type Control, controlOf, restoreControl } from "../../features/retry/control-error.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";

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

/** Bounds on causes and aggregated errors, which also end cycles. */
const DEPTH_MAX = 5;
const MEMBERS_MAX = 10;

/** How many levels of a property are searched for parts that can be cloned, such as `response.headers.date`. */
const FIELD_DEPTH_MAX = 2;

const BUILT_IN = [TypeError, RangeError, SyntaxError, ReferenceError, URIError, EvalError];

/** Never throws. Values that cannot be cloned become `undefined`. */
export function packError(error: unknown, depth = 0): PackedError {
  try {
    if (!(error instanceof Error)) return { thrown: structuredClone(error) };
    if (depth > DEPTH_MAX) return { thrown: causeText(error) };
    const nested = (inner: unknown) => packError(inner, depth + 1);
    return {
      ...structuredClone({ name: error.name, message: error.message, stack: error.stack }),
      fields: clonedFields(error, FIELD_DEPTH_MAX),
      isEchoMQ: isEchoMQError(error),
      control: controlOf(error),
      cause: error.cause === undefined ? undefined : nested(error.cause),
      errors: error instanceof AggregateError ? error.errors.slice(0, MEMBERS_MAX).map(nested) : undefined,
    };
  } catch {
    return { thrown: causeText(error) };
  }
}

/** Rebuilds the thrown value. Built-in and EchoMQ errors keep their class. */
export function unpackError(packed: PackedError): unknown {
  if ("thrown" in packed) return packed.thrown;
  const { name, message, stack, fields, isEchoMQ, control, cause, errors } = packed;
  let error: Error;
  // The real code is among the fields.
  if (isEchoMQ) error = new EchoMQError("internal", message);
  else if (errors !== undefined) error = new AggregateError(errors.map(unpackError), message);
  else error = new (BUILT_IN.find((type) => type.name === name) ?? Error)(message);
  Object.assign(error, fields, { name, stack }, cause === undefined ? {} : { cause: unpackError(cause) });
  if (control !== undefined) restoreControl(error, control);
  return error;
}

/** HTTP clients put functions and sockets beside the status, so one such member must not lose the others. */
function clonedFields(object: object, depth: number): Record<string, unknown> {
  const cloned = (key: string) => {
    let value: unknown;
    try {
      value = Reflect.get(object, key);
      return structuredClone(value);
    } catch {
      return depth > 0 && typeof value === "object" && value !== null ? clonedFields(value, depth - 1) : undefined;
    }
  };
  return Object.fromEntries(Object.keys(object).map((key) => [key, cloned(key)]));
}
