/** What an erasure returns, and the error that says what it has left. */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import type { JobPlace } from "../command/job-place.ts";

/** The most jobs in each list of a report. */
export const LISTED_MAX = 1000;

/** What one call of `erase` has done. */
export interface Erasure {
  /** The jobs that it has removed from queues, including children. Not those that a cancellation deleted first. */
  jobs: number;
  /** The jobs whose history it has erased. */
  pastJobs: number;
  schedulers: number;
  /** With `force`: up to 1000 workflows whose undos had not succeeded, and jobs that an undo or a shield had added. */
  readonly givenUp: JobPlace[];
  /** With `force`: up to 1000 workflows without undos that had not ended, so a shield may not have run. */
  readonly notRun: JobPlace[];
  /** The number of such jobs of both kinds. The log names each. */
  forcedCount: number;
}

/**
 * Why `erase` has left a job. Its parents and children stay with it.
 *
 * - `running`: it was cancelled, and its handler has yet to stop.
 * - `undoing`: it is a cancelled workflow that has yet to end.
 * - `owed`: an undo or a shield has added it, and it has yet to finish.
 * - `paused`: it is `undoing` or `owed`, and its lane or queue is paused.
 * - `undo_failed`: its clean-up has failed, or an undo or a shield has added it and it is dead.
 * - `busy`: it changed as it was removed, or another client has locked it.
 */
export type LeftReason = "running" | "undoing" | "owed" | "paused" | "undo_failed" | "busy";

/** A job that `erase` has left. */
export interface LeftJob extends JobPlace {
  readonly reason: LeftReason;
}

/** What `erase` has left. The `details` of `not_erased` have these members, and those of an {@link Erasure}. */
export interface NotErased {
  /** Up to 1000 jobs. */
  readonly left: readonly LeftJob[];
  readonly leftCount: number;
  /** The queues with jobs that only their definition could tell from the tenant's. */
  readonly unchecked: readonly string[];
}

const ADVICE: Readonly<Record<LeftReason, string>> = {
  running: "Repeat the call when they have stopped.",
  undoing: "Repeat the call when a worker has ended them.",
  owed: "Repeat the call when a worker has run them.",
  paused: "Resume their lane or queue, so that their clean-up can run.",
  undo_failed: "Retry them or their clean-up, or give that up with force.",
  busy: "Repeat the call.",
};

/** How many jobs or queues a message names. */
const NAMED_MAX = 3;

export function notErasedError(done: Erasure, rest: NotErased): EchoMQError {
  const { left, leftCount, unchecked } = rest;
  const some = (names: string[]) =>
    names.slice(0, NAMED_MAX).join(", ") + (names.length > NAMED_MAX ? " and more" : "");
  const parts = [...Map.groupBy(left, ({ reason }) => reason)].map(([reason, jobs]) => {
    const names = jobs.map(({ id, queueName }) => `${id} in ${quote(queueName)}`);
    return `Reason ${reason}: ${some(names)}. ${ADVICE[reason]}`;
  });
  if (leftCount > 0) parts.unshift(`${leftCount === 1 ? "1 job is" : `${leftCount} jobs are`} left.`);
  if (unchecked.length > 0) {
    parts.push(
      `The data of some jobs in ${some(unchecked.map(quote))} could not be checked.`,
      "Pass the definitions in queues or --definitions.",
      "Their codecs must read every job and row of history, including those with an old key or without encryption.",
    );
  }
  if (parts.length === 0) parts.push("New jobs keep arriving. Stop its producers, and repeat the call.");
  return errorOf(parts.join(" "), { ...done, ...rest });
}

export function oldWorkerError(done: Erasure, queue: string): EchoMQError {
  const problem = `A worker of 0.13.0 or earlier runs in ${quote(queue)}, so erasing could delete the jobs that its undos add.`;
  return errorOf(`${problem} Upgrade it, or pass force.`, { ...done, left: [], leftCount: 0, unchecked: [] });
}

function errorOf(reason: string, details: Erasure & NotErased): EchoMQError {
  return new EchoMQError("not_erased", `The tenant is not erased yet. ${reason}`, { details: { ...details } });
}
