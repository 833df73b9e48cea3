/**
 * Redacts error messages, log lines and tags. They often quote payload values, and have no fields to select.
 *
 * It also hides the errors of called jobs in queues that are not shown, of which their parents store copies.
 */

import type { BlockedState } from "../../features/job/blocked-state.ts";
import { withCause } from "../../features/job/error-line.ts";
import { activityText, stepAttemptsOf } from "../../features/search/activity-text.ts";
import type { StepError } from "../../features/steps/reading.ts";
import type { JobError, JobSummary } from "../../index.ts";
import type { DashboardOptions } from "./options.ts";
import type { QueueDirectory } from "./queue-directory.ts";

/** The parts of an error that come from code rather than data. Anything else may be part of the message. */
const CLASS_NAME = /^\w*(?:Error|Exception)(?:: |$)/;
const ERROR_CODE = /^(?:[A-Z_]+|\d{1,3})$/;

/**
 * The forms of a stack frame: with a function's name, without one, and from Python. Each captures the file.
 * Where no parentheses enclose the file, only its folders may have spaces, or a whole sentence could pass as its name.
 */
const STACK_FRAMES = [
  /^at [\w$.<>#[\] -]+ \((node:[\w/]+|.+\.[cm]?[jt]sx?):\d+:\d+\)$/,
  /^at (?:async )?(node:[\w/]+|(?:.*[\\/])?[^\s\\/]+\.[cm]?[jt]sx?):\d+:\d+$/,
  /^at [\w<>]+ \((.+\.py):\d+\)$/,
];
const ABSOLUTE_PATH = /^(?:file:\/{2,3})?(?:[A-Za-z]:)?[\\/][^:"<>|?*]+$/;
/** A second path, or a parenthesis that has already closed the frame. */
const MORE_THAN_A_PATH = /[\s(][\\/]|^[^(]*\)/;

const HIDDEN_ERROR: StepError = { name: "Error", message: "A call failed in a queue that is not shown" };

/** A step, or the state of a blocked job. */
interface Caller {
  readonly child?: { readonly queueName: string } | undefined;
}

/** A row of a list. `activity` says what a workflow is doing. */
export type ShownJob = JobSummary & {
  readonly activity: string | undefined;
  readonly stepAttempts: number | undefined;
};

/** Applies the `redactText` option. */
export class TextRedactor {
  /** A definition derives tags from the data, and no list of fields says which, so any redaction hides them all. */
  readonly hidesTags: boolean;
  readonly #rule: NonNullable<DashboardOptions["redactText"]>;
  readonly #directory: QueueDirectory | undefined;

  constructor({ redact, redactText = Boolean(redact) }: DashboardOptions, directory?: QueueDirectory) {
    this.#directory = directory;
    this.#rule = redactText;
    this.hidesTags = Boolean(redact) || this.isActive;
  }

  get isActive(): boolean {
    return this.#rule !== false;
  }

  hidesChild({ child }: Caller = {}): boolean {
    return child !== undefined && this.#directory?.isShown(child.queueName) === false;
  }

  text(text: string): string {
    if (this.#rule === false || text === "") return text;
    const shown: unknown = this.#rule === true ? undefined : this.#rule(text);
    return typeof shown === "string" ? shown : "[redacted]";
  }

  /** Keeps the class name, so that failures can still be grouped by it. */
  errorText(text: string): string {
    const [name = ""] = CLASS_NAME.exec(text) ?? [];
    return name + this.text(text.slice(name.length));
  }

  /** The error includes its innermost cause. A redacted one has its code instead, to tell its causes apart. */
  summary({ errorCode = "", errorCause, errorDetail, tags, ...job }: JobSummary): ShownJob {
    const code = this.isActive && ERROR_CODE.test(errorCode) ? ` (code ${errorCode})` : "";
    const blocked = job.blocked && { blocked: this.mismatch(job.blocked) };
    const error = job.error && (this.isActive ? this.errorText(job.error) + code : withCause(job.error, errorCause));
    return {
      ...job,
      ...blocked,
      ...(errorDetail !== undefined && !this.isActive && !this.hidesChild(job.blocked) && { errorDetail }),
      ...(tags !== undefined && !this.hidesTags && { tags }),
      error: this.hidesChild(job.blocked) ? HIDDEN_ERROR.message : error,
      activity: activityText(job, false),
      stepAttempts: stepAttemptsOf(job),
    };
  }

  /** The message of a failed replay, or of a job that keeps failing, quotes its error. */
  mismatch<Found extends BlockedState>(found: Found): Found {
    if (this.hidesChild(found))
      return { ...found, child: undefined, error: undefined, message: "A called job keeps failing" };
    if (found.error !== undefined)
      return { ...found, message: this.text(found.message), error: this.errorText(found.error) };
    return found.reason === "error" ? { ...found, message: this.text(found.message) } : found;
  }

  stepError(error: StepError, step: Caller): JobError {
    return this.hidesChild(step) ? jobErrorOf(HIDDEN_ERROR) : this.error(jobErrorOf(error));
  }

  error(error: JobError): JobError {
    if (!this.isActive) return error;
    const { name, message, code, stack, cause, errors } = error;
    const isClass = name === undefined || CLASS_NAME.test(name);
    return {
      name: isClass ? name : undefined,
      message: this.text(isClass ? message : `${name}: ${message}`),
      code: code === undefined || ERROR_CODE.test(String(code)) ? code : this.text(String(code)),
      stack: stack.map((frame) => (isStackFrame(frame) ? frame : this.text(frame))),
      cause: cause && this.error(cause),
      errors: errors.map((member) => this.error(member)),
    };
  }
}

/**
 * Not every client marks the end of a message, whose last lines may also begin with "at". To keep those hidden, a file
 * may have spaces only if it is a single absolute path.
 */
function isStackFrame(line: string): boolean {
  return STACK_FRAMES.some((form) => {
    const file = form.exec(line)?.[1];
    return file !== undefined && (!/\s/.test(file) || (ABSOLUTE_PATH.test(file) && !MORE_THAN_A_PATH.test(file)));
  });
}

function jobErrorOf({ name, message, code, stack, cause, errors = [] }: StepError): JobError {
  return {
    name,
    message,
    code,
    stack: stack?.split("\n").map((line) => line.trim()) ?? [],
    cause: cause && jobErrorOf(cause),
    errors: errors.map(jobErrorOf),
  };
}
