/**
 * Shortens an error's text to one line, for lists and logs. A headline such as "fetch failed" or "deadline exceeded"
 * does not say what went wrong, so the line also has the innermost cause.
 */

import { headlineOf } from "../../core/support/error-headline.ts";
import { ENDING_MARK } from "../../core/support/error-text.ts";
import { isSuppressed } from "../../protocol/inner-errors.ts";
import { type JobError, parseJobError } from "./job-error.ts";

/** Returns the headline of the innermost cause, or `undefined` if there is none or the error's own has its message. */
export function innermostHeadline(text: string): string | undefined {
  // After a failed clean-up, the text goes on with the error that ended the job, whose causes are not the clean-up's.
  const error = parseJobError(text.split(ENDING_MARK, 1)[0] ?? "");
  let inner = error;
  for (let next = innerOf(inner); next !== undefined; next = innerOf(next)) inner = next;
  const message = headlineOf(inner.message);
  if (inner === error || (message !== "" && headlineOf(text).includes(message))) return undefined;
  return [inner.name, message || inner.code].filter(Boolean).join(": ") || undefined;
}

/** A refused connection to a host with several addresses is an `AggregateError` without a message. */
function innerOf(error: JobError): JobError | undefined {
  return error.cause ?? (error.message === "" || isSuppressed(error) ? error.errors[0] : undefined);
}

/** Appends a cause to a headline. */
export function withCause(headline: string, cause: string | undefined): string {
  return cause === undefined ? headline : `${headline} (caused by ${cause})`;
}

/** Returns the headline of an error's text with its innermost cause. */
export function errorLine(text: string): string {
  return withCause(headlineOf(text), innermostHeadline(text));
}
