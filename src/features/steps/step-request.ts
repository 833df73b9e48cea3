/**
 * Validates the arguments of a step.
 */

import { ATTEMPTS_MAX } from "../../core/support/defaults.ts";
import { checkedDelayMs, type Duration, durationMs } from "../../core/support/duration.ts";
import { assertKnownOptions, assertName, assertWhole } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { type FlowJob, splitOptions } from "../flow/flow-literal.ts";
import { type CheckedBackoff, checkedBackoff } from "../retry/backoff.ts";
import type { StepContext, StepRunOptions, StepWaitOptions } from "./step.ts";

/** Maximum message names per wait. */
const NAMES_MAX = 100;

/** A time in server ms, or a duration from when the step starts. */
export type Deadline = { readonly atMs: number } | { readonly inMs: number };

/** The arguments of `step.run`. */
export interface RunRequest {
  readonly kind: "run";
  readonly work: (context: StepContext) => unknown;
  readonly attempts: number | undefined;
  readonly backoff: CheckedBackoff | undefined;
  readonly timeoutMs: number | undefined;
}

/** The validated arguments of a step. */
export type StepRequest =
  | RunRequest
  | { readonly kind: "sleep"; readonly deadline: Deadline }
  | { readonly kind: "wait"; readonly deadline: Deadline | undefined; readonly names: readonly string[] }
  | { readonly kind: "call"; readonly job: FlowJob };

const RUN_TABLE = {
  owner: "step.run",
  known: ["attempts", "backoff", "timeout"],
  foreign: { retries: "use attempts, which counts the first run too" },
};

const WAIT_TABLE = {
  owner: "step.wait",
  known: ["for", "timeout"],
  example: '{ for: "approve", timeout: "3d" }',
  foreign: { event: "use for", signal: "use for" },
};

export function runRequest(work: RunRequest["work"], options: StepRunOptions = {}): RunRequest {
  if (typeof work !== "function") throw invalid(`step.run takes a name and a function, not ${quote(work)}`);
  assertKnownOptions(options, RUN_TABLE);
  const { attempts, backoff, timeout } = options;
  if (attempts !== undefined) assertWhole(attempts, "attempts", { min: 1, max: ATTEMPTS_MAX });
  return {
    kind: "run",
    work,
    attempts,
    backoff: backoff === undefined ? undefined : checkedBackoff(backoff),
    timeoutMs: timeout === undefined ? undefined : durationMs(timeout, "timeout"),
  };
}

export function sleepRequest(until: Duration | Date): StepRequest {
  return { kind: "sleep", deadline: deadlineOf(until, "sleep") };
}

export function waitRequest(name: string, options: StepWaitOptions = {}): StepRequest {
  assertKnownOptions(options, WAIT_TABLE);
  const names = [options.for ?? name].flat();
  if (names.length === 0 || names.length > NAMES_MAX) throw invalid(`for takes 1 to ${NAMES_MAX} message names`);
  for (const each of names) assertName(each, "message name", { mayBeEmpty: false });
  const deadline = options.timeout === undefined ? undefined : deadlineOf(options.timeout, "timeout");
  return { kind: "wait", deadline, names };
}

export function callRequest(job: FlowJob): StepRequest {
  if (typeof job !== "object" || job === null) {
    throw invalid(`step.call takes a name and { queueName, name, data }, not ${quote(job)}`);
  }
  const { options, policy } = splitOptions(job.opts);
  if (policy !== undefined) throw invalid("step.call takes no onFailure: the step throws if the child dies");
  return { kind: "call", job: { ...job, opts: { ...options, onFailure: "ignore" } } };
}

function deadlineOf(until: Duration | Date, option: string): Deadline {
  if (typeof until !== "object" || until === null) return { inMs: checkedDelayMs(until, option) };
  const atMs = typeof until.getTime === "function" ? until.getTime() : Number.NaN;
  if (!Number.isSafeInteger(atMs)) throw invalid(`${option} must be a duration or a valid Date, not ${quote(until)}`);
  return { atMs: Math.max(0, atMs) };
}

function invalid(message: string): EchoMQError {
  return new EchoMQError("invalid_option", message);
}
