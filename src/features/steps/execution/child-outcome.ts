/**
 * Turns what a child job reported to its parent into the outcome of a call.
 */

import { ERROR_MARKS } from "../../../core/support/error-text.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { DROPPED_RESULT, meansNothing } from "../../payload/payload-codec.ts";
import type { StepEntry, StepError } from "../journal/journal.ts";
import type { ChildOutcome } from "../journal/step-commands.ts";
import { storedError, withFailure } from "../step-errors.ts";

/** Where an error's causes and members begin in its text, and where its stack does. */
const INNER_ERRORS = new RegExp(`${ERROR_MARKS.member}|${ERROR_MARKS.cause}`);
const FRAMES = /(?:\n[ \t]+at .*)+$/;

/** Returns the entry of a call whose child has finished. */
export function endedCall(entry: StepEntry, { isDone, value }: ChildOutcome, now: number): StepEntry {
  const failed = (error: StepError): StepEntry => ({
    ...withFailure(entry, { startedAt: entry.startedAt, finishedAt: now, error }),
    state: "failed",
  });
  if (!isDone) return failed(parseError(textOf(value)));
  if (!value.startsWith(DROPPED_RESULT)) {
    return { ...entry, state: "completed", result: meansNothing(value) ? undefined : value };
  }
  const { code, message } = parseError(textOf(value.slice(DROPPED_RESULT.length)));
  const known = code === "payload_too_large" || code === "job_timeout" ? code : "invalid_payload";
  const error = new EchoMQError(known, `The child job completed, but its result could not be stored: ${message}`);
  return { ...failed({ ...storedError(error), stack: undefined }), childCompleted: true };
}

/** Reads back the text that `errorText` wrote: the name and message, then the stack, then the code. */
function parseError(text: string): StepError {
  const [own = ""] = text.split(INNER_ERRORS, 1);
  const codeAt = own.lastIndexOf(ERROR_MARKS.code);
  const code = codeAt < 0 ? undefined : parseCode(own.slice(codeAt + ERROR_MARKS.code.length));
  const body = code === undefined ? own : own.slice(0, codeAt);
  const frames = FRAMES.exec(body)?.[0] ?? "";
  const headline = body.slice(0, body.length - frames.length);
  // Without a stack or a code, it may be a thrown string or a cancellation's reason, and those have no name.
  const named = frames === "" && code === undefined ? /^(\w*Error): (.*)$/s : /^([^:\n]+)(?:: (.*))?$/s;
  const [, name = "Error", message = ""] = named.exec(headline) ?? [undefined, undefined, headline];
  return storedError({ name, message, code, stack: frames });
}

function parseCode(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
