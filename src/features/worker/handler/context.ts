/**
 * The handler's context argument.
 *
 * Members are created lazily: an abort controller would dominate the cost of a short job. Functions are bound because
 * handlers destructure them.
 */

import { runInCleanContext } from "../../../core/engine/context-ports.ts";
import type { Signal } from "../../../core/support/signal.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
import { handlerSteps } from "../../steps/handler-steps.ts";
import type { Step } from "../../steps/step.ts";
import type { StepRun } from "../../steps/step-run.ts";
import type { Attempt } from "../attempt.ts";
import type { Children } from "./children.ts";
import type { WorkerJob } from "./worker-job.ts";

declare const AbortController: new () => { readonly signal: Signal; abort(reason: unknown): void };

/** The key under which a limiter, which may come from another copy of the package, reads the ID of a context's job. */
export const JOB_ID: unique symbol = Symbol.for("echomq.jobId");

/** The second argument of a handler. */
export interface Context {
  /** The fencing token. It increases with each claim, so external systems can use it to reject stale writes. */
  readonly token: number;
  /**
   * Aborted when the handler should stop. Its reason is an `EchoMQError` with the code `lease_lost`, `cancelled`,
   * `job_timeout` or `closing`.
   */
  readonly signal: Signal;
  /** Adds child jobs, waits for them and reads their results. */
  readonly children: Children;
  /** Durable steps: runs functions once, sleeps, and waits for messages and child jobs. */
  readonly step: Step;
  /** Appends a log line, best effort. Resolves to the number of lines kept, or 0. Throws `lease_lost`. */
  readonly log: (line: string) => Promise<number | "gone">;
  /** Stores and publishes progress (any JSON value) on a best-effort basis. Throws `lease_lost`. */
  readonly progress: (value: unknown) => Promise<"ok" | "gone">;
}

/** Creates the members of a context that reach the server. */
export interface ContextParts {
  childrenOf(attempt: Attempt): Children;
  stepsOf(attempt: Attempt): StepRun;
}

/** The context of one attempt. */
export class JobContext implements Context {
  readonly token: number;
  readonly #job: WorkerJob;
  #controller: { readonly signal: Signal; abort(reason: unknown): void } | undefined;
  #reason: EchoMQError | undefined;
  readonly #attempt: Attempt;
  readonly #parts: ContextParts;
  #step: Step | undefined;
  #children: Children | undefined;
  #log: Context["log"] | undefined;
  #progress: Context["progress"] | undefined;

  constructor(job: WorkerJob, attempt: Attempt, parts: ContextParts) {
    this.token = job.token;
    this.#job = job;
    this.#attempt = attempt;
    this.#parts = parts;
    this.#reason = attempt.cancelReason;
  }

  get [JOB_ID](): string {
    return this.#job.id;
  }

  get children(): Children {
    this.#children ??= this.#parts.childrenOf(this.#attempt);
    return this.#children;
  }

  get step(): Step {
    this.#step ??= handlerSteps(() => {
      this.#attempt.steps ??= this.#parts.stepsOf(this.#attempt);
      return this.#attempt.steps;
    });
    return this.#step;
  }

  get signal(): Signal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#reason !== undefined) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  /** Whether the handler has taken its signal. */
  get isWatched(): boolean {
    return this.#controller !== undefined;
  }

  /** Aborts the signal, even if it is created later. */
  abort(reason: EchoMQError): void {
    this.#reason = reason;
    runInCleanContext(() => {
      this.#attempt.steps?.abort(reason);
      this.#controller?.abort(reason);
    });
  }

  /** Sends the abort to a handler that runs elsewhere, without the cost of creating the signal here. */
  forwardAbort(abort: (reason: EchoMQError) => void): void {
    this.#attempt.context = { isWatched: true, abort };
    if (this.#reason !== undefined) abort(this.#reason);
  }

  get log(): Context["log"] {
    this.#log ??= (line) => this.#job.log(line);
    return this.#log;
  }

  get progress(): Context["progress"] {
    this.#progress ??= (value) => this.#job.updateProgress(value);
    return this.#progress;
  }
}
