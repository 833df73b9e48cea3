/**
 * A command error with Valkey's error text. The engine converts it to a public error.
 *
 * It is defined here because the store also throws it, for type mismatches.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { shareClass } from "../../../protocol/package-copies.ts";

export class CommandError extends Error {
  static {
    shareClass(CommandError, "CommandError");
  }

  /** Valkey's error text. The first word is the error class. */
  readonly text: Bytes;

  constructor(text: Bytes) {
    super(text);
    this.name = "CommandError";
    this.text = text;
  }
}

export function wrongType(): CommandError {
  return new CommandError("WRONGTYPE Operation against a key holding the wrong kind of value");
}

export function syntaxError(): CommandError {
  return new CommandError("ERR syntax error");
}

/** An argument or counter is not an integer in range. */
export function notAnInteger(): CommandError {
  return new CommandError("ERR value is not an integer or out of range");
}
