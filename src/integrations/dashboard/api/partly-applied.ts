/** The error of an action that has failed after it changed something. */

import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";

/** Puts `applied` in front of the error's message. Other errors stay as they are, because the page never sees them. */
export function partlyApplied(error: unknown, applied: string): unknown {
  if (!isEchoMQError(error)) return error;
  return new EchoMQError(error.code, `${applied} ${error.message}`, {
    cause: error,
    details: { ...error.details, applied },
  });
}
