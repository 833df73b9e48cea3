/// <reference lib="esnext.disposable" preserve="true" />
/**
 * A named limit that handlers of any queue and process share. The public `Limiter` adds connection handling.
 *
 * It needs nothing from the worker but the handler's context, so it also works in a sandbox and in a batch handler.
 */

import type { EngineLease } from "../../core/support/engine-lease.ts";
import { ThrottledLog } from "../../core/support/throttled-log.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { RequeueError } from "../retry/control-error.ts";
import type { BatchContext } from "../worker/batch/batch-gatherer.ts";
import { CALLER_RUN, type CallerRun, type Context, JOB_ID } from "../worker/handler/context.ts";
import { limiterKeys } from "./limiter-keys.ts";
import {
  assertLimiterName,
  checkedKey,
  type LimiterOptions,
  type LimiterRunOptions,
  limiterSettings,
} from "./limiter-options.ts";
import { type Caller, Permit, type PermitSource } from "./permit.ts";

/** Limits the concurrency and rate of calls across queues and processes. */
export class LimiterCore implements AsyncDisposable {
  readonly name: string;
  readonly #lease: EngineLease;
  readonly #source: PermitSource;
  readonly #idPrefix: string;
  /** The permits of the calls in progress by key, oldest first. Bounded by the handlers that run in this process. */
  readonly #permits = new Map<string | undefined, Set<Permit>>();
  #count = 0;
  #isClosed = false;

  /**
   * @param lease the engine reference. `close` releases it; the caller must if this throws.
   * @throws EchoMQError `invalid_name`, `unknown_option`, `invalid_option`, `invalid_rate`.
   */
  constructor(name: string, lease: EngineLease, options: LimiterOptions) {
    assertLimiterName(name);
    const { engine } = lease;
    const { ports } = engine;
    const settings = limiterSettings(options, ports.logger);
    this.name = name;
    this.#lease = lease;
    this.#source = {
      name,
      engine,
      settings,
      log: new ThrottledLog(ports.clock, settings.logger, `limiter ${quote(name)}`),
    };
    this.#idPrefix = Math.floor(ports.random() * Number.MAX_SAFE_INTEGER).toString(36);
  }

  /**
   * Calls `action` with a permit and returns its result. If no permit is free within `maxWait`, it throws an error that
   * reschedules the job without using an attempt: let that error leave your handler, which later runs from the start.
   *
   * @param context the second argument of a handler or a batch handler.
   * @throws the abort reason if the handler is aborted while it waits; EchoMQError `invalid_option`, `closed`.
   */
  async run<Result>(
    context: Context | BatchContext,
    action: () => Result | PromiseLike<Result>,
    options?: LimiterRunOptions,
  ): Promise<Result> {
    const { caller, run } = callerOf(context, action);
    const key = checkedKey(options);
    if (this.#isClosed) throw new EchoMQError("closed", `The limiter ${quote(this.name)} is closed`);
    // The server orders callers of the same millisecond by ID.
    const id = `${this.#idPrefix}:${(++this.#count).toString(36).padStart(8, "0")}`;
    const permit = new Permit(this.#source, limiterKeys(this.name, key), id);
    const permits = this.#permits.get(key) ?? new Set();
    this.#permits.set(key, permits.add(permit));
    const release = async (): Promise<void> => {
      const wasListed = await permit.release();
      if (!permits.delete(permit)) return;
      if (wasListed) wakeFirst(permits);
      if (permits.size === 0) this.#permits.delete(key);
      if (this.#isClosed && this.#permits.size === 0) await this.#lease.release();
    };
    // A suspended job runs no `finally` block.
    let isSuspended = false;
    const forget = run?.onSuspend(() => {
      isSuspended = true;
      return release();
    });
    try {
      const granted = permit.acquire(caller);
      await (run?.during(granted) ?? granted);
      if (isSuspended) throw new RequeueError();
      return await action();
    } finally {
      forget?.();
      await release();
    }
  }

  /** Rejects further calls, and releases the connection once the calls in progress have ended. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#permits.size === 0) await this.#lease.release();
  }

  /** Calls {@link LimiterCore.close} when an `await using` scope ends. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Hands a released permit on without waiting for the next poll. */
function wakeFirst(permits: Iterable<Permit>): void {
  for (const permit of permits) if (permit.wake()) return;
}

function callerOf(context: Context | BatchContext, action: unknown): { caller: Caller; run?: CallerRun | undefined } {
  if (typeof context === "object" && context !== null && typeof action === "function") {
    if ("of" in context) return { caller: { jobId: "", signal: undefined } };
    const { [JOB_ID]: jobId = "", [CALLER_RUN]: run } = context as { [JOB_ID]?: string; [CALLER_RUN]?: CallerRun };
    if ("signal" in context) return { caller: { jobId, signal: (run ?? context).signal }, run };
  }
  const example = "(job, context) => limiter.run(context, () => send(job.data))";
  throw new EchoMQError("invalid_option", `run needs a handler's context and a function: write ${example}`);
}
