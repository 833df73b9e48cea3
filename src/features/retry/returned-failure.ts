/**
 * Turns a failure that a user's function has returned into the error that it is treated as having thrown.
 *
 * A control error stands for itself. Any other gets the code `returned_failure`, because the function may have caught
 * it on purpose, as in `catch (error) { return error }`. Such an error is therefore never a reason to run undos.
 */

import { isCausedBy } from "../../core/support/server-trouble.ts";
import { isThenable } from "../../core/support/thenable.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { memberOf } from "../../protocol/member-of.ts";
import { controlOf } from "./control-error.ts";

const FAILING_STATUS_MIN = 400;

/** The body of a `Response`: a web stream, or a Node.js stream in node-fetch. */
interface Body {
  cancel?(): Promise<void>;
  destroy?(): void;
}

/** Returns the error for a returned error or failed `Response`, and releases that response's body. Never throws. */
export function returnedFailure(value: unknown): Error | undefined {
  if (typeof value !== "object" || value === null) return undefined;
  if (isError(value)) {
    if (controlOf(value) !== undefined) return value;
    return new EchoMQError("returned_failure", `An error was returned: ${causeText(value)}`, { cause: value });
  }
  const status = memberOf(value, Symbol.toStringTag) === "Response" ? memberOf(value, "status") : undefined;
  if (typeof status !== "number" || status < FAILING_STATUS_MIN) return undefined;
  releaseBody(value).catch(() => {});
  // The response is no cause, because loggers would print its URL and headers, which can hold keys.
  return new EchoMQError("returned_failure", `A response with HTTP status ${status} was returned`, {
    details: { status },
  });
}

/** Passes on what a function has returned, but throws or rejects if that is a failure. */
export function unlessFailure(result: unknown): unknown {
  if (isThenable(result)) return Promise.resolve(result).then(unlessFailure);
  const failure = returnedFailure(result);
  if (failure !== undefined) throw failure;
  return result;
}

/**
 * Throws if an undo has returned a failure. An undo also runs for a step that had no effect, and can run twice, so a
 * response that says "not found" or "gone" is a success.
 */
export function assertUndone(value: unknown): void {
  const failure = returnedFailure(value);
  if (failure === undefined) return;
  const status = memberOf(memberOf(failure, "details"), "status");
  if (status !== 404 && status !== 410) throw failure;
}

/** Whether a thrown or restored error is, or wraps, an ordinary returned failure. Never throws. */
export function wasReturned(thrown: unknown): boolean {
  return isCausedBy(thrown, (error) => memberOf(error, "code") === "returned_failure");
}

/** An error from another realm, such as Jest's, is no instance of this one's `Error`. */
function isError(value: object): value is Error {
  try {
    return value instanceof Error || Object.prototype.toString.call(value) === "[object Error]";
  } catch {
    // It is a revoked proxy.
    return false;
  }
}

/** An unread body keeps its connection until it is garbage collected. This rejects if the body is being read. */
async function releaseBody(response: object): Promise<void> {
  const body = memberOf(response, "body") as Body | null | undefined;
  body?.destroy?.();
  await body?.cancel?.();
}
