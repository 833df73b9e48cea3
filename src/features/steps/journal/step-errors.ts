/**
 * The errors of steps. A failure is thrown as it was stored, so that the first run and a replay take the same branch.
 */

import { errorBytes } from "../../../core/support/error-text.ts";
import { withoutObjects } from "../../../core/support/logged-error.ts";
import { decidingErrors, isRejection } from "../../../core/support/rejection.ts";
import { isServerTrouble } from "../../../core/support/server-trouble.ts";
import { unlessThrown } from "../../../core/support/unless-thrown.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { innerErrors, innermostCause } from "../../../protocol/inner-errors.ts";
import { mismatchText } from "../../../protocol/mismatch-text.ts";
import { quote } from "../../../protocol/quote.ts";
import { type JobError, parseJobError } from "../../job/job-error.ts";
import { controlOf, restoreControl } from "../../retry/control-error.ts";
import { endedByCancel, publicName, type StepJournal } from "./journal.ts";
import type { FallibleEntry, StepEntry, StepError, StepFailure } from "./step-entry.ts";

/** How many of a step's latest failures are kept. */
const FAILURES_KEPT = 5;

/** Bounds on a stored error. */
const MESSAGE_CHARACTERS_MAX = 1000;
const STACK_CHARACTERS_MAX = 1000;
const NAME_CHARACTERS_MAX = 100;

/** Tells the journal's own limit from a `step_limit` that a function or a child threw. */
const LIMIT_ERROR_NAME = "JournalLimit";

/** Copies as much of a thrown value as a job's own error would keep, including its causes. Never throws. */
export function storedError(thrown: unknown): StepError {
  const text = textOf(errorBytes(thrown));
  const { name, message, code } = membersOf(thrown);
  return stepErrorOf({
    ...parseJobError(text),
    name: typeof name === "string" ? name : undefined,
    message: mismatchText(thrown) ?? (typeof message === "string" ? message : text),
    code: typeof code === "string" ? code : Number.isFinite(code) ? Number(code) : undefined,
  });
}

/** Converts a job's error to the bounded form that a step stores. */
export function stepErrorOf(error: JobError): StepError {
  const { name = "Error", message, code, stack, cause, errors, extendsUnrecoverable } = error;
  const frames = stack.map((frame) => `    ${frame}`).join("\n");
  return {
    name: name.slice(0, NAME_CHARACTERS_MAX),
    message: message.slice(0, MESSAGE_CHARACTERS_MAX),
    code: typeof code === "string" ? code.slice(0, NAME_CHARACTERS_MAX) : code,
    stack: frames === "" ? undefined : frames.slice(0, STACK_CHARACTERS_MAX),
    ...(cause !== undefined && { cause: stepErrorOf(cause) }),
    ...(errors.length > 0 && { errors: errors.map(stepErrorOf) }),
    ...(extendsUnrecoverable && { extendsUnrecoverable }),
  };
}

/** Rebuilds a stored error, with its causes. Its class is not kept. */
export function restoredError({ name, message, code, stack, cause, errors, extendsUnrecoverable }: StepError): Error {
  const error = new Error(message, cause && { cause: restoredError(cause) });
  error.stack = stack === undefined ? `${name}: ${message}` : `${name}: ${message}\n${stack}`;
  if (extendsUnrecoverable === true) restoreControl(error, { kind: "unrecoverable" });
  return Object.assign(
    error,
    { name },
    code !== undefined && { code },
    errors && { errors: errors.map(restoredError) },
  );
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
export function withFailure<Entry extends FallibleEntry>(entry: Entry, failure: StepFailure): Entry {
  const failures = [...(entry.failures ?? []), failure].slice(-FAILURES_KEPT);
  return { ...entry, failed: (entry.failed ?? 0) + 1, failures };
}

/** Returns the entry of a step that ends with this error. The failure counts from the start of the step. */
export function failedEntry<Entry extends FallibleEntry>(entry: Entry, finishedAt: number, error: StepError): Entry {
  return { ...withFailure(entry, { startedAt: entry.startedAt, finishedAt, error }), state: "failed" };
}

/** Whether the latest failure of a step is an `UnrecoverableError`. */
export function wasRejected({ failures }: StepEntry): boolean {
  return isRejection(failures?.at(-1)?.error);
}

/** The error that a failed step throws. */
export function stepFailed(stepName: string, { kind, failures = [], failed = 1, child }: StepEntry): EchoMQError {
  const step = publicName(stepName);
  const cause = restoredError(failures.at(-1)?.error ?? { name: "Error", message: "unknown error" });
  const { name, message } = cause;
  const times = failed > 1 ? ` after ${failed} attempts` : "";
  const details = { step, attempts: failed, ...(child && { childId: child.substituteId ?? child.id }) };
  if (name === LIMIT_ERROR_NAME) return new EchoMQError("step_limit", message, { details });
  const subject = kind === "undo" ? "The undo of step" : "Step";
  return new EchoMQError("step_failed", `${subject} ${quote(step)} failed${times}: ${message}`, { cause, details });
}

/** Moving the work to a child job frees no room while the child returns the same value. */
export const FULL_JOURNAL_ADVICE =
  "The results of all its steps count, including those of child jobs from step.call. Store large values elsewhere and return a reference, such as a key. In a long loop, use step.restart.";

/** The failure to store for a result that does not fit in the journal. The step throws it as `step_limit`. */
export function resultTooLarge(step: string, bytesMax: number): StepError {
  const message = `The result of step ${quote(step)} was not stored, because the job has reached its limit of ${bytesMax} bytes. ${FULL_JOURNAL_ADVICE}`;
  return { name: LIMIT_ERROR_NAME, message, code: "step_limit" };
}

/** Whether a stored error is that of {@link resultTooLarge}. */
export function isLimitError(error: StepError | undefined): boolean {
  return error?.name === LIMIT_ERROR_NAME;
}

/** The failure to store for a call whose child did not finish in time. `cause` is the child's last error. */
export function deadlineMissed(cause: StepError | undefined): StepError {
  const error = storedError(new EchoMQError("step_deadline", "The child job did not finish by its deadline"));
  return cause === undefined ? error : { ...error, cause };
}

/** The latest error of the steps that a cancellation has ended, if one of them was waiting for a retry. */
export function interruptedFailure({ entries }: StepJournal): Error | undefined {
  let latest: { readonly at: number; readonly error: Error } | undefined;
  for (const [name, entry] of entries) {
    const failure = entry.kind === "run" ? entry.failures?.at(-1) : undefined;
    const at = failure?.finishedAt ?? entry.finishedAt ?? 0;
    if (!endedByCancel(entry) || at < (latest?.at ?? 0)) continue;
    if (entry.childError !== undefined) latest = { at, error: restoredError(entry.childError) };
    else if (failure !== undefined) latest = { at, error: stepFailed(name, entry) };
  }
  return latest?.error;
}

/** The message of an error, and that of its innermost cause if it lacks it. Never throws. */
export function failureText(thrown: unknown): string {
  const text = causeText(thrown);
  const cause = innermostCause(thrown);
  const { message, code, stack } = storedError(cause);
  if (cause === undefined || text.includes(message || String(code))) return text;
  // This text is logged, and a cause without frames may be a stored object.
  const shown = stack === undefined ? withoutObjects(message) : message;
  return `${text} (${code === undefined || shown.includes(String(code)) ? shown : `${code} ${shown}`.trim()})`;
}

/** The error for a step in a branch that lost a race. */
export function lostRace(race: string): EchoMQError {
  const reason = `its branch lost the race ${quote(race)}`;
  return new EchoMQError("cancelled", `The step was cancelled: ${reason}`, { details: { reason, race } });
}

/** Whether a thrown value makes the job run again without using an attempt. */
export function isInterruption(thrown: unknown): boolean {
  const { kind = "unrecoverable" } = controlOf(thrown) ?? {};
  return kind !== "unrecoverable" || isEchoMQError(thrown, "closing") || isServerTrouble(thrown);
}

/** The error for a wrong use of a step. */
export function invalidStep(step: string, problem: string): EchoMQError {
  return new EchoMQError("invalid_step", `Step ${quote(step)} ${problem}`, { details: { step } });
}

/** Finds, in a thrown value, a step error that every replay would throw again. Never throws. */
export function finalStepError(thrown: unknown): EchoMQError | undefined {
  const error = findError(thrown, ["step_failed", "step_limit", "invalid_step", "folder_damaged", "returned_failure"]);
  // A step's error that the handler has caught and returned has not escaped. One that awaits a deploy ends nothing.
  return error?.code === "returned_failure" || error?.details["needsDeploy"] === true ? undefined : error;
}

/**
 * Whether a thrown value ends even a workflow that errors only block. A step of such a job fails only by a decision.
 */
export function isDecision(thrown: unknown): boolean {
  return controlOf(thrown)?.kind === "unrecoverable" || finalStepError(thrown)?.code === "step_failed";
}

/**
 * Finds the error with which a run was stopped, such as `cancelled`, in a thrown value. It does not count if a resource
 * then failed to close for another reason: that clean-up has failed, as after an error in `finally`. Never throws.
 */
export function findStop(thrown: unknown, codes: readonly string[]): EchoMQError | undefined {
  const parts = decidingErrors(thrown)
    .map(innerErrors)
    .flatMap(({ group, members }) => (group === "suppressed" ? members : []));
  return parts.every((part) => findError(part, codes) !== undefined) ? findError(thrown, codes) : undefined;
}

function findError(thrown: unknown, codes: readonly string[]): EchoMQError | undefined {
  // A handler may throw an object whose getters throw. That is an ordinary failure.
  return decidingErrors(thrown).find(
    (error): error is EchoMQError => unlessThrown(() => isEchoMQError(error) && codes.includes(error.code)) === true,
  );
}
