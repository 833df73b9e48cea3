/**
 * Requeues a job whose spawned program was ended by the signal that stops its worker.
 *
 * Ctrl-C and service managers signal every process. Only the error shows what happened to the program. Misreading one
 * costs a single extra run, because a worker that is shutting down claims no job again.
 */

import type { Clock } from "../../core/engine/ports.ts";
import { decidingErrors } from "../../core/support/rejection.ts";
import { sleep } from "../../core/support/sleep.ts";
import { memberOf } from "../../protocol/member-of.ts";
import { controlOf, RequeueError } from "./control-error.ts";

/** How much later than a program's end its worker may learn of the same signal. */
const SIGNAL_LAG_MS = 500;

/** What shells and many programs exit with after SIGINT and SIGTERM, and any program after Ctrl-C on Windows. */
const EXIT_CODES = new Set<unknown>([130, 143, 0xc0_00_01_3a]);

/** FFmpeg handles the signal, and prints its number. */
const SIGNAL_NAMES = /\bSIG(?:INT|TERM)\b|\breceived signal (?:2|15)\b/;

/** Whether a thrown value reports a program that SIGINT or SIGTERM from outside has ended. Never throws. */
export function isStoppedProgram(thrown: unknown): boolean {
  const errors = decidingErrors(thrown);
  return errors.some(namesStopSignal) && !errors.some(isOwnKill) && controlOf(thrown) === undefined;
}

/** Resolves to what replaces such an error: a {@link RequeueError} if the worker is shutting down, or else itself. */
export async function requeueIfClosing(error: unknown, clock: Clock, isClosing: () => boolean): Promise<unknown> {
  if (!isClosing()) await sleep(clock, SIGNAL_LAG_MS);
  return isClosing() ? new RequeueError("requeued because the worker's stop signal has ended its program") : error;
}

/** A handler's context. One from a unit test or another release may lack the method. */
export interface JudgesErrors {
  judgeError?(error: unknown): Promise<unknown> | undefined;
}

/** Returns a rejection handler that throws what this context makes of the error. */
export function rethrowJudged(context: JudgesErrors | undefined): (error: unknown) => Promise<never> {
  return async (error) => {
    const judged = context?.judgeError?.(error);
    throw judged === undefined ? error : await judged;
  };
}

function namesStopSignal(error: unknown): boolean {
  const texts = [memberOf(error, "signal"), memberOf(error, "message")];
  return (
    texts.some((text) => typeof text === "string" && SIGNAL_NAMES.test(text)) ||
    ["code", "status", "exitCode"].some((name) => EXIT_CODES.has(memberOf(error, name)))
  );
}

/** The `timeout` and `maxBuffer` of `node:child_process` and execa also end a program with SIGTERM. */
function isOwnKill(error: unknown): boolean {
  const code = memberOf(error, "code");
  const flags = ["killed", "timedOut", "isCanceled", "isMaxBuffer"];
  return code === "ETIMEDOUT" || code === "ENOBUFS" || flags.some((name) => memberOf(error, name) === true);
}
