/** Separates bad source data, which is reported and skipped, from failures that stop the migration. */

import { errorPrefix } from "../../../core/engine/rejection.ts";
import { isEchoMQError } from "../../../protocol/errors.ts";

/** Something that a migration or a rollback reports. */
export interface Problem {
  /** BullMQ's `prefix:queue`. */
  readonly queue: string;
  readonly kind: "job" | "scheduler" | "deduplication" | "setting" | "count";
  readonly id: string;
  readonly reason: string;
}

export type OnProblem = (problem: Problem) => void;

/** How many problems, and how many notes, a result lists. */
export const LISTED_MAX = 1000;

export const problemText = ({ queue, kind, id, reason }: Problem): string => `${queue}: ${kind} ${id}: ${reason}`;

export class Unreadable extends Error {}

function isBadData(error: unknown): error is Error {
  if (!isEchoMQError(error)) return error instanceof Unreadable;
  return ["invalid_job_id", "invalid_deduplication"].includes(error.code) || errorPrefix(error.message) === "WRONGTYPE";
}

/** Resolves to `undefined` after reporting bad data. Connection and permission errors still reject. */
export async function orSkip<Value>(
  reading: Promise<Value>,
  subject: Omit<Problem, "reason">,
  onProblem?: OnProblem,
): Promise<Value | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (!isBadData(error)) throw error;
    onProblem?.({ ...subject, reason: error.message });
    return undefined;
  }
}
