/** Decides what `writeAnswer` throws, and so what a job stores, what a browser sees and whether a retry follows. */

import { MASKED_ERROR_NAME } from "../../core/support/error-text.ts";
import { controlOf, restoreControl } from "../../features/retry/control-error.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { isEchoMQError } from "../../protocol/errors.ts";

/**
 * The provider refuses the account, as after an expired key or an unpaid bill. Every request fails until that is fixed.
 */
const ACCOUNT_STATUSES: readonly unknown[] = [401, 402, 403];

interface ModelError {
  readonly statusCode?: unknown;
  readonly isRetryable?: unknown;
  /** The SDK wraps an error that follows its own retries. */
  readonly lastError?: ModelError;
  readonly message?: unknown;
}

/** Whether an error is addressed to the worker, such as a limiter's refusal or a nested step, and not to a model. */
export function isForWorker(error: unknown): boolean {
  return controlOf(error) !== undefined || isEchoMQError(error, "invalid_step");
}

/**
 * Returns the error for a failed model call. Its first line has the SDK's masked text. The real text is
 * the second line, because a step stores an error's message but not its cause.
 */
export function modelFailure(cause: unknown, maskedText = "An error occurred."): unknown {
  if (isForWorker(cause)) return cause;
  const { isRetryable, statusCode, lastError, message } = (cause ?? {}) as ModelError;
  const realText = typeof message === "string" ? message : causeText(cause);
  const error = answerFailure(`${maskedText}\n${realText}`, { cause });
  if ((isRetryable ?? lastError?.isRetryable) !== false) return error;
  if (ACCOUNT_STATUSES.includes(statusCode ?? lastError?.statusCode))
    restoreControl(error, { kind: "unrecoverable", isOutage: true });
  return withoutRetry(error);
}

/** Returns an error whose first line browsers may read. */
export function answerFailure(text: string, options?: ErrorOptions): Error {
  return Object.assign(new Error(`The answer failed: ${text}`, options), { name: MASKED_ERROR_NAME });
}

/** Returns the error for a chunk that was not stored. An answer that does not fit would not fit the next time. */
export function outputFailure(error: unknown): unknown {
  return isEchoMQError(error, "full") || isEchoMQError(error, "payload_too_large") ? withoutRetry(error) : error;
}

/** Gives an error the effect of an `UnrecoverableError`, and keeps its class, code and cause. */
function withoutRetry(error: Error): Error {
  if (controlOf(error) === undefined) restoreControl(error, { kind: "unrecoverable", isImplied: true });
  return error;
}
