/**
 * The types of `context.step`.
 */

import type { Duration } from "../../core/support/duration.ts";
import type { Signal } from "../../core/support/signal.ts";
import type { FlowJob } from "../flow/flow-literal.ts";
import type { JobBackoff } from "../retry/backoff.ts";

/** The argument of a step's function. */
export interface StepContext {
  /** An idempotency key. It is constant across attempts and replays, and new after a restart or `fromStep`. */
  readonly key: string;
  /** Aborted when the step times out or its job must stop. */
  readonly signal: Signal;
  /** The step's attempt number, starting at 1. */
  readonly attempt: number;
}

/** Options of {@link Step.run}. The defaults are the job's. */
export interface StepRunOptions {
  /** How often the step may fail, including the first run. */
  readonly attempts?: number | undefined;
  /** The delay before each retry. */
  readonly backoff?: JobBackoff | undefined;
  /** The time limit of one attempt; 0 for none. */
  readonly timeout?: Duration | undefined;
}

/** Options of {@link Step.wait}. */
export interface StepWaitOptions<Name extends string = string> {
  /** The message names to accept. Default: the step's name. */
  readonly for?: Name | readonly Name[] | undefined;
  /** How long to wait, or until when. Default: no limit. */
  readonly timeout?: Duration | Date | undefined;
}

/** A received message. Checking `name` narrows `data`. */
export type StepMessage<Messages = Record<string, unknown>> = {
  [Name in keyof Messages & string]: { readonly name: Name; readonly data: Messages[Name] };
}[keyof Messages & string];

/**
 * Durable steps. Each outcome is stored under the step's name, and a later run of the handler gets it back without
 * running the step again. Names are 1 to 256 bytes without braces, and unique within a job.
 *
 * Every method throws `invalid_step` for a repeated name or a nested step, `step_limit` if the journal is full, and
 * `cancelled` if the job is cancelled before the step ends. A suspended job leaves its promises pending.
 */
export interface Step {
  /**
   * Runs a function until it succeeds, stores its result and returns it as the codec decodes it.
   *
   * @throws EchoMQError `step_failed` once the step has used its attempts. `cause` is a copy of the last error.
   */
  run<Result>(name: string, work: (context: StepContext) => Result, options?: StepRunOptions): Promise<Awaited<Result>>;
  /** Suspends the job for a duration, or until a date by the server's clock. */
  sleep(name: string, until: Duration | Date): Promise<void>;
  /** Suspends the job until a message from `queue.send` arrives. Earlier messages are kept for it. */
  wait<Messages = Record<string, unknown>>(
    name: string,
    options?: StepWaitOptions<keyof NoInfer<Messages> & string> & { readonly timeout?: undefined },
  ): Promise<StepMessage<Messages>>;
  /** Suspends the job until a message arrives. Returns `undefined` if the timeout comes first. */
  wait<Messages = Record<string, unknown>>(
    name: string,
    options: StepWaitOptions<keyof NoInfer<Messages> & string>,
  ): Promise<StepMessage<Messages> | undefined>;
  /**
   * Adds a child job, suspends this job until it finishes, and returns its result.
   *
   * @throws EchoMQError `step_failed` if the child is invalid, dies or is removed.
   */
  call<Result = unknown>(name: string, job: FlowJob): Promise<Result>;
  /** Runs the handler again with an empty journal, and with `data` if given. Buffered messages stay. Never resolves. */
  restart(data?: unknown): Promise<never>;
}
