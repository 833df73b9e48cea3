/** The errors of `queue.ask`. Their `details.sent` is `false` if no job can have accepted the message. */

import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { TimeoutCause } from "../../job/result-value.ts";

/** The job as the caller named it, and the message's name. */
export interface Ask {
  readonly id: string;
  readonly name: string;
}

/** The first two are outcomes of `send`, and the others come from `SASKED`. */
const REASONS: Readonly<Record<string, string>> = {
  gone: "there is no such job",
  finished: "the job is completed or dead",
  unread: "no unfinished job can take it",
  unanswered: "the job that took it has ended without calling step.reply",
  expired: "its keyTtl has passed, or a failover has lost it",
};

/**
 * The codes with which the client or the server refuses a message before anything is written. Others, such as `closed`
 * or `permission`, can also interrupt a send that has taken effect.
 */
const REFUSALS =
  /^(?:invalid_.*|unknown_option|kind|payload_too_large|overloaded|full|backlog_full|id_collision|out_of_memory|unsupported)$/;

/** Adds `sent: false` to an error that proves it. An error from after the send already has `sent`, and keeps it. */
export function markedIfUnsent(error: unknown): unknown {
  if (!isEchoMQError(error) || "sent" in error.details || !REFUSALS.test(error.code)) return error;
  return new EchoMQError(error.code, error.message, { cause: error.cause, details: { ...error.details, sent: false } });
}

/** `lastError` is that of the job, if it has died. */
export function noReply(ask: Ask, reason: string, lastError?: string): EchoMQError {
  const details = { ...ask, reason, sent: reason !== "gone" && reason !== "finished" };
  const message = `${subjectOf(ask)} gets no reply: ${REASONS[reason] ?? quote(reason)}`;
  if (lastError === undefined) return new EchoMQError("no_reply", message, { details });
  return new EchoMQError("no_reply", `${message}. The job died: ${lastError}`, { details: { ...details, lastError } });
}

export function replyTimeout(ask: Ask, cause: TimeoutCause | undefined): EchoMQError {
  const message = [`${subjectOf(ask)} has no reply yet`, ...(cause?.sentences ?? [])].join(". ");
  return new EchoMQError("result_timeout", message, { details: { ...cause?.details, ...ask, sent: true } });
}

export function replyTooLarge(ask: Ask): EchoMQError {
  const message = `${subjectOf(ask)} got a reply above 1 MiB, which was not stored: reply with a reference`;
  return new EchoMQError("result_too_large", message, { details: { ...ask, sent: true } });
}

/** Keeps the code of an error that came after the message was sent, such as `closed` or that of a codec. */
export function unreadReply(ask: Ask, cause: unknown): unknown {
  if (!isEchoMQError(cause)) return cause;
  const message = `${subjectOf(ask)} was sent, but its reply could not be read: ${cause.message}`;
  return new EchoMQError(cause.code, message, { cause, details: { ...cause.details, ...ask, sent: true } });
}

function subjectOf({ id, name }: Ask): string {
  return `The message ${quote(name)} for job ${quote(id)}`;
}
