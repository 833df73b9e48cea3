/**
 * Encodes a handler's outcome as a settlement on the attempt. The turn loop sends it.
 */

import { BACKOFF_MS_DEFAULT, MS_MAX } from "../../../core/support/defaults.ts";
import { errorBytes } from "../../../core/support/error-text.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { RetentionPolicy } from "../../command/retention-policy.ts";
import type { JobOverrides } from "../../job/stored-options.ts";
import { backoffDelayMs } from "../../retry/backoff.ts";
import { type Control, controlOf } from "../../retry/control-error.ts";
import type { Attempt } from "../attempt.ts";
import type { WorkerSettings } from "../worker-options.ts";

const NO_VALUES: readonly Bytes[] = [];

/** The job's retention overrides, merged with the worker's defaults. */
export function retentionFor(
  { keepCompleted, keepDead, keepResultMs }: JobOverrides,
  worker: Pick<WorkerSettings, "keepCompleted" | "keepDead">,
): RetentionPolicy | undefined {
  if (keepCompleted === undefined && keepDead === undefined && keepResultMs === undefined) return undefined;
  const completed = keepCompleted ?? worker.keepCompleted;
  return new RetentionPolicy({ completed, dead: keepDead ?? worker.keepDead, resultMs: keepResultMs });
}

/** Records a successful attempt. `bytes` is the encoded `value`, or `undefined` to store no result. */
export function settleReturned(attempt: Attempt, value: unknown, bytes: Bytes | undefined): void {
  attempt.values = bytes === undefined ? NO_VALUES : [bytes];
  attempt.op = bytes === undefined ? "complete" : "completeWithResult";
  attempt.outcome = value;
}

/** Marks a cancelled job as dead, with the cancellation reason. */
export function settleCancelled(attempt: Attempt, reason: EchoMQError): void {
  settleDead(attempt, errorBytes(reason.details?.reason ?? reason), reason);
}

/** Marks a job dead with this `lastError`. Listeners get `error`. */
export function settleDead(attempt: Attempt, text: Bytes, error: unknown): void {
  attempt.op = "kill";
  attempt.values = [text];
  attempt.outcome = error;
}

/** Requeues a job at its position without using an attempt, unless it was cancelled. */
export function settleGivenBack(attempt: Attempt): void {
  if (attempt.stopReason?.code === "cancelled") {
    settleCancelled(attempt, attempt.stopReason);
    return;
  }
  attempt.op = "requeue";
  attempt.values = NO_VALUES;
}

/** Delays a job without using an attempt. */
export function settleDelayed(attempt: Attempt, delayMs: number): void {
  attempt.op = "delay";
  attempt.values = [String(delayMs)];
}

/** Records the outcome requested by a control error. */
export function settleControlled(attempt: Attempt, error: unknown, control: Control): void {
  attempt.outcome = error;
  switch (control.kind) {
    case "unrecoverable":
      settleDead(attempt, errorBytes(error), error);
      return;
    case "delay":
      settleDelayed(attempt, control.ms);
      return;
    case "limit":
    case "limitLane":
      attempt.op = control.kind === "limit" ? "limitQueue" : "limitLane";
      attempt.values = [String(control.ms)];
      return;
    case "delayUntil":
      attempt.op = "delayUntil";
      attempt.values = [String(control.atMs)];
      return;
    case "giveBack":
      settleGivenBack(attempt);
      return;
  }
}

/** Records a failed attempt. The job is retried after `delayMs`, or marked dead after `attempts` failures. */
export function settleFailed(
  attempt: Attempt,
  error: unknown,
  { delayMs, attempts }: { readonly delayMs: number; readonly attempts: number },
): void {
  attempt.op = "fail";
  attempt.values = [String(delayMs), String(attempts), errorBytes(error)];
  attempt.outcome = error;
}

/** The control action of a thrown value, if any. Includes a rethrown `closing` reason. */
export function controlOfThrown(error: unknown): Control | undefined {
  return isEchoMQError(error, "closing") ? { kind: "giveBack" } : controlOf(error);
}

/** The wait for a permit, if a limiter has refused a handler without steps that may have swallowed the error. */
export function refusalOf({ refusal, usesSteps }: Attempt): Control | undefined {
  return refusal === undefined || usesSteps ? undefined : { kind: "delay", ...refusal };
}

/**
 * The retry delay from the job's backoff, or else the worker's.
 *
 * @param onBadDelay called if a backoff function throws or returns an invalid delay; one second is used instead.
 */
export function retryDelayMs(
  attempt: Pick<Attempt, "failureNumber" | "job">,
  error: unknown,
  policy: {
    readonly overrides: JobOverrides;
    readonly settings: WorkerSettings;
    readonly random: () => number;
    readonly onBadDelay: (error: unknown) => void;
  },
): number | Promise<number> {
  const { overrides, settings, random, onBadDelay } = policy;
  const backoff = overrides.backoff ?? settings.backoff;
  if (typeof backoff !== "function") return backoffDelayMs(backoff, attempt.failureNumber, random);
  const fallback = (fault: unknown) => {
    onBadDelay(fault);
    return BACKOFF_MS_DEFAULT;
  };
  try {
    const reply = backoff(attempt.failureNumber, error, attempt.job);
    if (typeof reply === "number") return checkedDelay(reply, onBadDelay);
    return Promise.resolve(reply).then((ms) => checkedDelay(ms, onBadDelay), fallback);
  } catch (fault) {
    return fallback(fault);
  }
}

/** Rounds fractions up and replaces invalid values with the default. */
function checkedDelay(ms: unknown, onBadDelay: (error: unknown) => void): number {
  if (typeof ms === "number" && ms >= 0 && ms <= MS_MAX) return Math.ceil(ms);
  onBadDelay(new EchoMQError("invalid_option", `The backoff function must return a delay in ms, not ${quote(ms)}`));
  return BACKOFF_MS_DEFAULT;
}
