/** The error for an add that a backlog cap, or the backlog of history, rejects. */

import { isRejectedFor, rejectionDetail } from "../../core/engine/rejection-reason.ts";
import { EchoMQError, isEchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/** `lane` is the full lane, or `undefined` if the whole queue is full. */
export function backlogFull(queue: string, lane: string | undefined): EchoMQError {
  const subject = lane === undefined ? `Queue ${quote(queue)}` : `Lane ${quote(lane)} of queue ${quote(queue)}`;
  return new EchoMQError("backlog_full", `${subject} has reached its maxWaiting limit, so the job was not added`, {
    details: lane === undefined ? { queue } : { queue, lane },
  });
}

/** For an add that the backlog of history rejects. */
export function historyFull(queue: string): EchoMQError {
  const fault = `Queue ${quote(queue)} refuses new jobs, because too much of its history waits for the database`;
  const advice = 'Check that the database is up and that an archiver runs. setHistory("off") gives those records up.';
  return new EchoMQError("backlog_full", `${fault}. ${advice}`, { details: { queue, history: true } });
}

/** Throws the first of a call's errors, with the positions of all rejected jobs. */
export function throwRejections(errors: ReadonlyMap<number, EchoMQError>): void {
  for (const { code, message, details } of errors.values()) {
    throw new EchoMQError(code, message, { details: { ...details, failed: [...errors.keys()] } });
  }
}

/** Rethrows an error. The server's `EMQBACKLOG` gets the message and details that a rejected add has. */
export function rethrowForQueue(queue: string, error: unknown): never {
  if (!isEchoMQError(error, "backlog_full")) throw error;
  if (isRejectedFor(error, "history_full")) throw historyFull(queue);
  throw backlogFull(queue, rejectionDetail(error, "lane_full", "lane"));
}
