/**
 * What HTTP callers read of a job's error.
 *
 * Libraries put keys and customers' data into their messages, so a caller gets only a text that was written for it: the
 * message of an `UnrecoverableError`, or the masked line of `writeAnswer`. Any other error becomes a fixed text.
 */

import { ENDING_MARK, MASKED_ERROR_NAME } from "../core/support/error-text.ts";
import { isRejection } from "../core/support/rejection.ts";
import { type JobError, parseJobError } from "../features/job/job-error.ts";
import { UNREADABLE_TEXT } from "../features/payload/stored-texts.ts";
import { isSuppressed } from "../protocol/inner-errors.ts";
import { CLEAN_UP_FAILED_PREFIX } from "../protocol/shared-values.ts";

const FIXED_TEXTS = {
  dead: "The job failed",
  cancelled: "The job was cancelled",
  blocked: "The job is blocked",
  failed: "An attempt failed",
} as const;

/** @param fate `failed` is for a job that has not died of its error. */
export function clientError(stored: string, fate: keyof typeof FIXED_TEXTS): string {
  const message = fate === "cancelled" ? undefined : publicMessage(parseJobError(endingOf(stored)));
  const line = message?.split(/[\r\n]/, 1)[0] ?? "";
  return line === "" || line === UNREADABLE_TEXT ? FIXED_TEXTS[fate] : line;
}

/** A caller learns why its job ended, and not what went wrong in the clean-up afterwards. */
function endingOf(stored: string): string {
  if (!stored.startsWith(CLEAN_UP_FAILED_PREFIX)) return stored;
  const at = stored.lastIndexOf(ENDING_MARK);
  return at < 0 ? "" : stored.slice(at + ENDING_MARK.length);
}

/**
 * Only a step and `using` pass their errors on. The cause of any other error was not what the handler decided to
 * report.
 */
function publicMessage(error: JobError): string | undefined {
  const { name, message, code, cause, errors } = error;
  if (isSuppressed(error)) return errors.map(publicMessage).find((text) => text !== undefined);
  if (isRejection(error) || name === MASKED_ERROR_NAME) return message;
  return name === "EchoMQError" && code === "step_failed" && cause !== undefined ? publicMessage(cause) : undefined;
}
