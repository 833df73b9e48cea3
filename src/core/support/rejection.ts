/** Recognises an `UnrecoverableError`, by which a handler rejects its job. */

import { errorsIn, isSuppressed } from "../../protocol/inner-errors.ts";
import { memberOf } from "../../protocol/member-of.ts";
import { unlessThrown } from "./unless-thrown.ts";

/** The property that holds what a control error requests (control-error.ts). */
export const CONTROL_BRAND: unique symbol = Symbol.for("echomq.control");

/** How many base classes are examined. A proxy can have an endless chain. */
const CLASSES_MAX = 20;

/** Whether a thrown value is an `UnrecoverableError` under any name, or a `SuppressedError` with one. Never throws. */
export function isRejection(thrown: unknown): boolean {
  return errorsIn(thrown, isSuppressed).some(isOwnRejection);
}

/** Lists a thrown value and the errors inside it, except in a rejection, whose cause only says why it was thrown. */
export function decidingErrors(thrown: unknown): unknown[] {
  return errorsIn(thrown, (error) => !isRejection(error));
}

function isOwnRejection(error: unknown): boolean {
  const control = memberOf(error, CONTROL_BRAND);
  if (memberOf(control, "kind") === "unrecoverable")
    return memberOf(control, "isOutage") !== true && memberOf(control, "isImplied") !== true;
  // Libraries written for BullMQ throw its class, and a stored error has only a mark of its base class.
  if (memberOf(error, "name") === "UnrecoverableError" || memberOf(error, "extendsUnrecoverable") === true) return true;
  return typeof error === "object" && unlessThrown(() => extendsUnrecoverable(error)) === true;
}

/** BullMQ's class names each error after its subclass, and is not a dependency that `instanceof` could use. */
function extendsUnrecoverable(error: object | null): boolean {
  let prototype = error;
  for (let level = 0; level < CLASSES_MAX && prototype !== null; level++) {
    if (prototype.constructor.name === "UnrecoverableError") return true;
    prototype = Reflect.getPrototypeOf(prototype);
  }
  return false;
}
