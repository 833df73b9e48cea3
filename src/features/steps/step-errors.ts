/**
 * The errors of steps. A failure is thrown as it was stored, so that the first run and a replay take the same branch.
 */

import { ERROR_MARKS, errorText } from "../../core/support/error-text.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { StepEntry, StepError, StepFailure } from "./journal.ts";

/** How many of a step's latest failures are kept. */
const FAILURES_KEPT = 5;

/** Bounds on a stored error. */
const MESSAGE_CHARACTERS_MAX = 1000;
const STACK_CHARACTERS_MAX = 1000;
const NAME_CHARACTERS_MAX = 100;

/** How many levels of `cause` are searched, which also ends a cycle. */
const CAUSE_DEPTH_MAX = 5;

/** Copies a thrown value's name, message, code and stack. Never throws. */
export function storedError(thrown: unknown): StepError {
  const text = errorText(thrown);
  const frames = text.search(/\n\s+at /);
  const stack = frames < 0 ? undefined : text.slice(frames + 1).split(ERROR_MARKS.code)[0];
  const { name, message, code } = membersOf(thrown);
  return {
    name: typeof name === "string" ? name.slice(0, NAME_CHARACTERS_MAX) : "Error",
    message: (typeof message === "string" ? message : text).slice(0, MESSAGE_CHARACTERS_MAX),
    code:
      typeof code === "string" ? code.slice(0, NAME_CHARACTERS_MAX) : Number.isFinite(code) ? Number(code) : undefined,
    stack: stack?.slice(0, STACK_CHARACTERS_MAX),
  };
}

function membersOf(thrown: unknown): { name?: unknown; message?: unknown; code?: unknown } {
  try {
    const { name, message, code } = thrown as Record<string, unknown>;
    return { name, message, code };
  } catch {
    return {};
  }
}

/** Returns the entry with one more failed attempt. */
export function withFailure(entry: StepEntry, failure: StepFailure): StepEntry {
  const failures = [...(entry.failures ?? []), failure].slice(-FAILURES_KEPT);
  return { ...entry, failed: (entry.failed ?? 0) + 1, failures };
}

/** The error that a failed step throws. */
export function stepFailed(step: string, { failures = [], failed = 1, child }: StepEntry): EchoMQError {
  const { name, message, code, stack } = failures.at(-1)?.error ?? { name: "Error", message: "unknown error" };
  const cause = Object.assign(new Error(message), code === undefined ? { name } : { name, code });
  cause.stack = stack === undefined ? `${name}: ${message}` : `${name}: ${message}\n${stack}`;
  const times = failed > 1 ? ` after ${failed} attempts` : "";
  const details = {
    step,
    attempts: failed,
    ...(child === undefined ? {} : { childId: child.substituteId ?? child.id }),
  };
  return new EchoMQError("step_failed", `Step ${quote(step)} failed${times}: ${message}`, { cause, details });
}

/** The error for a cancelled job. */
export function cancelledError(reason: string): EchoMQError {
  const text = reason === "" ? "no reason was given" : reason;
  return new EchoMQError("cancelled", `The job was cancelled: ${text}`, { details: { reason: text } });
}

/** The error for a wrong use of a step. */
export function invalidStep(step: string, problem: string): EchoMQError {
  return new EchoMQError("invalid_step", `Step ${quote(step)} ${problem}`, { details: { step } });
}

/** Finds, in a thrown value or its causes, a step error that every replay would throw again. Never throws. */
export function finalStepError(thrown: unknown): EchoMQError | undefined {
  let error = thrown;
  try {
    for (let depth = 0; depth < CAUSE_DEPTH_MAX && error instanceof Error; depth++) {
      if (isEchoMQError(error) && ["step_failed", "step_limit", "invalid_step"].includes(error.code)) return error;
      error = error instanceof AggregateError ? error.errors.at(0) : error.cause;
    }
  } catch {
    // A handler may throw an object whose getters throw. That is an ordinary failure.
  }
  return undefined;
}
