/**
 * The handler's context argument.
 *
 * Members are created lazily: an abort controller would dominate the cost of a short job. Functions are bound because
 * handlers destructure them.
 */

import { runInCleanContext } from "../../../core/engine/context-ports.ts";
import type { Signal } from "../../../core/support/signal.ts";
import type { EchoMQError } from "../../../protocol/errors.ts";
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
  /** Appends a log line, best effort. Resolves to the number of lines kept, or 0. Throws `lease_lost`. */
  readonly log: (line: string) => Promise<number | "gone">;
  /** Stores and publishes progress (any JSON value) on a best-effort basis. Throws `lease_lost`. */
  readonly progress: (value: unknown) => Promise<"ok" | "gone">;
}

/** The context of one attempt. */
export class JobContext implements Context {
  readonly token: number;
  readonly #job: WorkerJob;
  #controller: { readonly signal: Signal; abort(reason: unknown): void } | undefined;
  #reason: EchoMQError | undefined;
  readonly #attempt: Attempt;
  readonly #childrenOf: (attempt: Attempt) => Children;
  #children: Children | undefined;
  #log: Context["log"] | undefined;
  #progress: Context["progress"] | undefined;

  constructor(job: WorkerJob, attempt: Attempt, childrenOf: (attempt: Attempt) => Children) {
    this.token = job.token;
    this.#job = job;
    this.#attempt = attempt;
    this.#childrenOf = childrenOf;
  }

  get [JOB_ID](): string {
    return this.#job.id;
  }

  get children(): Children {
    this.#children ??= this.#childrenOf(this.#attempt);
    return this.#children;
  }

  get signal(): Signal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      if (this.#reason !== undefined) this.#controller.abort(this.#reason);
    }
    return this.#controller.signal;
  }

  /** Aborts the signal, even if it is created later. */
  abort(reason: EchoMQError): void {
    this.#reason = reason;
    runInCleanContext(() => this.#controller?.abort(reason));
  }

  /** Sends the abort to a handler that runs elsewhere, without the cost of creating the signal here. */
  forwardAbort(abort: (reason: EchoMQError) => void): void {
    this.#attempt.context = { abort };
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
