/** Explains the limit on a queue's schedulers, of which the server's reply gives neither the number nor a way out. */

import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { SCHEDULERS_MAX } from "../../protocol/shared-values.ts";

/** `outcome` says what the limit has prevented. */
export function tooManySchedulers(outcome: string, cause?: unknown): EchoMQError {
  const advice = "Delete some with removeJobScheduler, including those that have ended, or use several queues";
  const message = `A queue can have at most ${SCHEDULERS_MAX} schedulers, so ${outcome}. ${advice}.`;
  return new EchoMQError("full", message, { cause, details: { max: SCHEDULERS_MAX } });
}

/** Rethrows the error of a write, explained if it is about the limit. */
export function withSchedulerLimit(cause: unknown, outcome: string): never {
  throw isEchoMQError(cause, "full") && cause.message.startsWith("EMQFULL repeats")
    ? tooManySchedulers(outcome, cause)
    : cause;
}
