/**
 * Runs a handler and records the outcome on its attempt.
 *
 * Covers decoding, validation, timeouts and cancellation. A handler that ignores an abort loses its slot after a grace
 * period. Failures after a lost lease are ignored; any other error becomes a settlement. The common path allocates no
 * extra promise.
 */

import { runInCleanContext } from "../../../core/engine/context-ports.ts";
import { BACKOFF_MS_DEFAULT, NAME_DEFAULT, STOP_GRACE_MS_DEFAULT } from "../../../core/support/defaults.ts";
import { isServerTrouble, rerunDelayMs } from "../../../core/support/server-trouble.ts";
import { isThenable } from "../../../core/support/thenable.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError, isEchoMQError } from "../../../protocol/errors.ts";
import type { BatchEnd, JobOverrides } from "../../job/stored-options.ts";
import type { Telemetry, TracedRun } from "../../job/telemetry.ts";
import { isCodecError, withCodecRetries } from "../../payload/codec-retries.ts";
import { type StandardSchema, validated } from "../../payload/schema.ts";
import { RequeueError } from "../../retry/control-error.ts";
import { CLEAN_UP_MS_DEFAULT } from "../../steps/clean-up/run-phases.ts";
import { hasUsedSteps } from "../../steps/journal/journal.ts";
import { StepRun } from "../../steps/replay/step-run.ts";
import { finalStepError, findError } from "../../steps/step-errors.ts";
import type { StepHost } from "../../steps/step-host.ts";
import { DeclinedJobs } from "../../steps/versions/declined-jobs.ts";
import { errorMismatch } from "../../steps/versions/mismatch.ts";
import { isVersioned } from "../../steps/versions/workflow-version.ts";
import type { Attempt } from "../attempt.ts";
import type { ChildAccess } from "./children.ts";
import { type ContextParts, JobContext, type StepHooks } from "./context.ts";
import type { HandlerHost } from "./handler-host.ts";
import { type HandlerTable, unknownDelayMs } from "./handler-table.ts";
import { OptionCache } from "./option-cache.ts";
import { encodeResult } from "./result-encoder.ts";
import type { HandlerRunnerOptions } from "./runner-options.ts";
import {
  controlOfThrown,
  refusalOf,
  retryDelayMs,
  settleCancelled,
  settleControlled,
  settleDead,
  settleDelayed,
  settleFailed,
  settleGivenBack,
  settleReturned,
} from "./settlement.ts";
import { tracedRun } from "./traced-run.ts";
import { withinTimeout } from "./within-timeout.ts";
import { WorkerJob } from "./worker-job.ts";

/** Timeout for a backoff function, after which the default delay of one second applies. */
export const BACKOFF_RESULT_MS_MAX = 5000;

/** Delay for a callback job whose batch outcome could not be read. */
const BATCH_REREAD_MS = 1000;

const UNRECOVERABLE = { kind: "unrecoverable" } as const;

/** Runs the handlers of one worker. */
export class HandlerRunner {
  readonly declined: DeclinedJobs = new DeclinedJobs();
  readonly #parsed: OptionCache;
  readonly #options: HandlerRunnerOptions;
  readonly #parts: ContextParts;
  #abandoned = 0;

  constructor(options: HandlerRunnerOptions) {
    this.#options = options;
    this.#parts = {
      childrenOf: options.childrenOf,
      outputOf: options.outputOf,
      limiterHostOf: options.limiterHostOf,
      stepsOf: (attempt, hooks) => this.#stepsOf(attempt, hooks),
      workflowNames: options.allowsSteps && options.handlers.host === undefined ? new Set() : undefined,
      onListenerError: (id, error) =>
        options.settings.logger.error(`job ${id}: an onSuspend listener failed`, { error }),
    };
    this.#parsed = new OptionCache((error) =>
      options.log.warn("options", `ignored an invalid option of a job: ${causeText(error)}`, { error }),
    );
  }

  /** The number of handlers that have lost their slot and are still running. */
  get abandoned(): number {
    return this.#abandoned;
  }

  /**
   * Starts an attempt in a clean async context, which its codec, schema, span, handler and backoff function share. The
   * attempt may already be settled when this returns.
   */
  start(attempt: Attempt): void {
    runInCleanContext(this.#start, attempt);
  }

  readonly #start = (attempt: Attempt): void => {
    const { settings } = this.#options;
    const { opts } = attempt.claimed;
    const { overrides, retention } = this.#parsed.read(opts, settings);
    attempt.retention = retention;
    attempt.isLast = attempt.failureNumber >= (overrides.attempts ?? settings.attempts);
    if (overrides.runsIf === undefined) this.#begin(attempt, overrides);
    else void this.#beginIf(attempt, overrides, overrides.runsIf);
  };

  /** Runs a batch callback only if the batch's outcome matches it. */
  async #beginIf(attempt: Attempt, overrides: JobOverrides, wanted: BatchEnd): Promise<void> {
    let end: BatchEnd;
    try {
      end = (await this.#options.isBatchDone(attempt)) ? "success" : "failure";
    } catch (error) {
      if (attempt.phase !== "running") return;
      this.#options.settings.logger.warn(`job ${attempt.id}: could not read the outcome of its batch`, { error });
      settleDelayed(attempt, BATCH_REREAD_MS);
      this.#end(attempt);
      return;
    }
    if (attempt.phase !== "running") return;
    if (end === wanted || attempt.stopReason !== undefined) {
      this.#begin(attempt, overrides);
      return;
    }
    settleReturned(attempt, undefined, undefined);
    this.#end(attempt);
  }

  #begin(attempt: Attempt, overrides: JobOverrides): void {
    const { claimed } = attempt;
    if (!this.#options.handlers.has(claimed.name)) {
      this.#delayUnknown(attempt);
      return;
    }
    const { codec, resultBytesMax } = this.#options.settings;
    let data: unknown;
    try {
      data = codec.decode(claimed.bytes, resultBytesMax);
    } catch (error) {
      this.#decodeFailed(attempt, error, overrides);
      return;
    }
    if (codec.isPlain || !isThenable(data)) this.#decoded(attempt, data, overrides);
    else {
      withinTimeout(this.#options.ports.clock, data, this.#timeoutOf(attempt, overrides), "Decoding the data").then(
        (value) => this.#decoded(attempt, value, overrides),
        (error: unknown) => this.#decodeFailed(attempt, error, overrides),
      );
    }
  }

  /** Aborts a cancelled job's handler, or keeps it from starting. */
  cancel(attempt: Attempt, reason: EchoMQError): void {
    if (attempt.stopReason !== undefined || attempt.cancelReason !== undefined) return;
    if (attempt.usesSteps) {
      attempt.cancelReason = reason;
      if (attempt.phase !== "running" || attempt.context === undefined) return;
      // The steps replace this timer, unless the handler is outside them or blocks its sandbox.
      this.#cancelTimer(attempt);
      attempt.timer = this.#options.ports.clock.after(this.#options.settings.stopGraceMs + this.#stepGraceMs, () => {
        attempt.stop(reason);
        this.#takeSlot(attempt);
      });
      attempt.context.cancel(reason);
      return;
    }
    if (attempt.phase === "running") this.#graceFor(attempt);
    attempt.stop(reason);
  }

  /**
   * Restarts the timeout of a job with steps, which may still run for `stepsMs`. Steps enforce their own timeouts, so
   * this catches a handler that hangs between them, and a sandbox that one of them blocks.
   */
  extendTimeout(attempt: Attempt, stepsMs: number): void {
    if (attempt.phase !== "running" || attempt.stopReason !== undefined) return;
    const isEnding = attempt.cancelReason !== undefined || attempt.isDying;
    const timeoutMs = attempt.timeoutMs || (isEnding ? CLEAN_UP_MS_DEFAULT : 0);
    this.#cancelTimer(attempt);
    if (stepsMs === Number.POSITIVE_INFINITY) return;
    if (stepsMs > 0) this.#limit(attempt, stepsMs + Math.min(this.#stepGraceMs, timeoutMs || stepsMs));
    else if (timeoutMs > 0) this.#limit(attempt, timeoutMs);
  }

  /** How long a job's steps get to react after one of their own limits has passed. */
  get #stepGraceMs(): number {
    return Math.max(this.#options.settings.stopGraceMs, STOP_GRACE_MS_DEFAULT);
  }

  #stepHostOf(attempt: Attempt): StepHost {
    const { settings, stepHostOf } = this.#options;
    return stepHostOf(attempt, this.#parsed.read(attempt.claimed.opts, settings).overrides);
  }

  #stepsOf(attempt: Attempt, hooks: StepHooks): StepRun {
    const { queue, ports, settings, handlers } = this.#options;
    // Sandboxes run their own steps, so this is a batch. One suspended job would stop its handler for all the others.
    if (handlers.host !== undefined)
      throw new EchoMQError("invalid_step", "A BatchWorker cannot run steps. Use a Worker.");
    const { id } = attempt;
    const { telemetry } = settings;
    return new StepRun({
      id,
      ports,
      host: this.#stepHostOf(attempt),
      beginStep: telemetry && ((step) => telemetry.beginStep?.({ ...step, queue, id })),
      ...hooks,
      onExit: (ending) => {
        if ("value" in ending) return this.#returned(attempt, ending.value);
        attempt.endSpan?.(ending.error);
        this.#threw(attempt, ending.error);
      },
    });
  }

  /** Frees the slot of a suspended job and ignores its handler's outcome. */
  park(attempt: Attempt): void {
    if (attempt.phase !== "running") return;
    this.#clear(attempt);
    this.#options.onDropped(attempt);
  }

  /** Calls `suspend` when the handler or its grace period has ended, so that `finally` blocks keep their slot. */
  suspendAfterHandler(attempt: Attempt, suspend: () => Promise<void>): void {
    if (attempt.phase !== "running" || attempt.suspend !== undefined) return;
    attempt.suspend = suspend;
    if (attempt.stopReason !== undefined) return;
    const { ports, settings } = this.#options;
    this.#cancelTimer(attempt);
    attempt.timer = ports.clock.after(settings.stopGraceMs, () => this.#suspendIfAsked(attempt));
  }

  /** Returns whether the job waits for its children, in which case its handler's outcome is ignored. */
  #suspendIfAsked(attempt: Attempt): boolean {
    const { suspend } = attempt;
    if (suspend === undefined || attempt.isLost || attempt.stopReason?.code === "cancelled") return false;
    this.#cancelTimer(attempt);
    const rerun = (): void => {
      if (attempt.phase !== "running") return;
      if (attempt.isLost) return this.park(attempt);
      settleGivenBack(attempt);
      this.#end(attempt);
    };
    suspend().then(rerun, (error: unknown) => {
      attempt.suspend = undefined;
      this.#threw(attempt, error);
    });
    return true;
  }

  /** Delays a job for another worker, without using an attempt. */
  #delayUnknown(attempt: Attempt): void {
    const { claimed } = attempt;
    const delayMs = unknownDelayMs(claimed.deferred);
    settleDelayed(attempt, delayMs);
    this.#options.onUnknown({ id: claimed.id, name: claimed.name === "" ? NAME_DEFAULT : claimed.name });
    this.#options.onSettled(attempt);
  }

  /** Tries again for a job with steps, because a passing failure must not end a workflow that has done some work. */
  #decodeFailed(attempt: Attempt, error: unknown, overrides: JobOverrides): void {
    if (attempt.claimed.token === 1 || !isCodecError(error)) {
      this.#undecoded(attempt, error, overrides);
      return;
    }
    const { settings, ports, hasSteps } = this.#options;
    const decode = () => settings.codec.decode(attempt.claimed.bytes, settings.resultBytesMax);
    const retried = hasSteps(attempt).then((has) => {
      if (!has) throw error;
      return withCodecRetries(ports.clock, decode);
    });
    withinTimeout(ports.clock, retried, this.#timeoutOf(attempt, overrides), "Decoding the data").then(
      (value) => this.#decoded(attempt, value, overrides),
      (last: unknown) => this.#undecoded(attempt, last, overrides),
    );
  }

  #undecoded(attempt: Attempt, error: unknown, overrides: JobOverrides): void {
    attempt.job = new WorkerJob(this.#options, attempt, undefined, overrides);
    void this.#rejectData(attempt, error, false);
  }

  /**
   * Fails a job whose data is unusable. A versioned workflow has already run on it, so it is blocked rather than ended.
   */
  async #rejectData(attempt: Attempt, error: unknown, isInvalid: boolean): Promise<void> {
    if (!isVersioned(attempt.claimed.opts)) return this.#threw(attempt, error, isInvalid);
    try {
      const host = this.#stepHostOf(attempt);
      const { isLastAttempt, cancel, journal } = await host.open();
      // A successor has its predecessor's options, but has not run yet.
      if (!hasUsedSteps(journal) || (!isInvalid && !isLastAttempt)) return this.#threw(attempt, error, isInvalid);
      if (!(await host.block(errorMismatch(error, "its handler"), cancel !== undefined))) throw new RequeueError();
    } catch (thrown) {
      this.#threw(attempt, thrown);
    }
  }

  #decoded(attempt: Attempt, data: unknown, overrides: JobOverrides): void {
    if (attempt.phase !== "running") return;
    const job = new WorkerJob(this.#options, attempt, data, overrides);
    attempt.job = job;
    const schema = this.#options.settings.schemas?.[job.name];
    if (this.declined.has(attempt.id)) void this.#decline(attempt);
    else if (schema !== undefined) void this.#validateAndRun(attempt, schema, overrides);
    else this.#run(attempt, job, overrides);
  }

  async #decline(attempt: Attempt): Promise<void> {
    try {
      if (!(await this.declined.blockAgain(attempt.id, this.#stepHostOf(attempt)))) throw new RequeueError();
    } catch (error) {
      this.#threw(attempt, error);
    }
  }

  async #validateAndRun(attempt: Attempt, schema: StandardSchema, overrides: JobOverrides): Promise<void> {
    let data: unknown;
    try {
      const validating = validated(schema, attempt.job?.data);
      data = await withinTimeout(
        this.#options.ports.clock,
        Promise.resolve(validating),
        this.#timeoutOf(attempt, overrides),
        "The schema",
      );
    } catch (error) {
      // The same data would fail again. A validator that throws may succeed next time.
      await this.#rejectData(attempt, error, isEchoMQError(error, "invalid_payload"));
      return;
    }
    if (attempt.phase !== "running") return;
    attempt.job = new WorkerJob(this.#options, attempt, data, overrides);
    this.#run(attempt, attempt.job, overrides);
  }

  #run(attempt: Attempt, job: WorkerJob, overrides: JobOverrides): void {
    // Skip a job that was cancelled while buffered.
    if (attempt.stopReason !== undefined) {
      this.#threw(attempt, attempt.stopReason);
      return;
    }
    // An async codec or schema takes time. The settlement restores the TTL, so the server expires an overdue job.
    if (this.#hasExpired(attempt) || this.#options.isStopped()) {
      settleGivenBack(attempt);
      this.#end(attempt);
      return;
    }
    const context = new JobContext(job, attempt, this.#parts);
    attempt.context = context;
    const timeoutMs = this.#timeoutOf(attempt, overrides);
    attempt.timeoutMs = timeoutMs;
    const { handlers } = this.#options;
    const handler = handlers.host === undefined ? handlers : this.#hosted(handlers.host, attempt);
    if (handlers.host === undefined) {
      this.#endExpiry(attempt);
      if (timeoutMs > 0) this.#limit(attempt, timeoutMs);
    }
    this.#options.onActive(job);
    let result: unknown;
    let ending: Promise<unknown> | undefined;
    try {
      const { telemetry } = this.#options.settings;
      result =
        telemetry === undefined
          ? handler.run(job, context)
          : this.#runTraced(telemetry, handler, { attempt, job, context, overrides });
      if (isThenable(result) || context.stepsIfAny() !== undefined) ending = this.#options.track(result);
    } catch (error) {
      this.#rejected(attempt, error);
      return;
    }
    if (ending === undefined) this.#returned(attempt, result);
    else this.#follow(attempt, ending);
  }

  #timeoutOf({ claimed }: Attempt, overrides: JobOverrides): number {
    const { timeoutMs: ofAll, timeoutsMs: ofNames } = this.#options.settings;
    return overrides.timeoutMs ?? ofNames?.get(claimed.name || NAME_DEFAULT) ?? ofAll;
  }

  #hasExpired({ expiry }: Attempt): boolean {
    return expiry !== undefined && expiry.at <= this.#options.ports.clock.now();
  }

  #endExpiry(attempt: Attempt): void {
    if (attempt.expiry !== undefined && attempt.stopReason === undefined) this.#cancelTimer(attempt);
    attempt.expiry = undefined;
  }

  /** Lets the host report the start, because waiting for a batch or sandbox counts toward the TTL, not the timeout. */
  #hosted(host: HandlerHost, attempt: Attempt): Pick<HandlerTable, "run"> {
    const { clock } = this.#options.ports;
    const { claimed, expiry, timeoutMs } = attempt;
    // A host rejects a waiting job with the reason for its abort, and `closing` requeues it.
    const abort = () => attempt.stop(new EchoMQError("closing", "The job expired before its handler started"));
    if (expiry !== undefined) attempt.timer = clock.after(expiry.at - clock.now(), abort);
    const abortIfExpired = () => {
      const hasExpired = this.#hasExpired(attempt);
      if (hasExpired) abort();
      return hasExpired;
    };
    const onBegin = () => this.#endExpiry(attempt);
    const startTimeout = () => {
      // A job that was cancelled before its start is already in its grace period.
      if (attempt.phase === "running" && attempt.timer === undefined) this.#limit(attempt, timeoutMs);
    };
    const limiterHost = () => this.#options.limiterHostOf(attempt);
    const stepHost = () => this.#stepHostOf(attempt);
    let ownChildren: ChildAccess | undefined;
    const children = () => {
      ownChildren ??= this.#options.childrenOf(attempt);
      return ownChildren;
    };
    const isCleaningUp = () => attempt.cancelReason !== undefined && attempt.stopReason === undefined;
    const output = () => this.#options.outputOf(attempt);
    return {
      run: (job, context) =>
        host.run({
          job,
          context,
          children,
          output,
          stepHost,
          limiterHost,
          isCleaningUp,
          claimed,
          onBegin,
          startTimeout: timeoutMs > 0 ? startTimeout : undefined,
          abortIfExpired,
        }),
    };
  }

  /** A separate method, so that the closures retain only the attempt. */
  #follow(attempt: Attempt, ending: Promise<unknown>): void {
    attempt.handler = "running";
    ending.then(
      (value) => {
        this.#noteEnd(attempt);
        const run = attempt.context?.stepsIfAny?.();
        if (run === undefined) this.#returned(attempt, value);
        else run.end({ value });
      },
      (error) => {
        this.#noteEnd(attempt);
        this.#rejected(attempt, error);
      },
    );
  }

  #noteEnd(attempt: Attempt): void {
    if (attempt.handler === "abandoned") this.#abandoned -= 1;
    attempt.handler = "idle";
  }

  #rejected(attempt: Attempt, error: unknown): void {
    attempt.hasThrown = true;
    const run = attempt.context?.stepsIfAny?.();
    if (run === undefined) this.#threw(attempt, error);
    else run.end({ error });
  }

  #runTraced(
    telemetry: Telemetry,
    handler: Pick<HandlerTable, "run">,
    run: {
      readonly attempt: Attempt;
      readonly job: WorkerJob;
      readonly context: JobContext;
      readonly overrides: JobOverrides;
    },
  ): unknown {
    const { attempt, job, context, overrides } = run;
    return tracedRun(
      () => telemetry.beginRun(this.#traceOf(job, overrides)),
      () => handler.run(job, context),
      attempt,
    );
  }

  #traceOf(job: WorkerJob, { trace }: JobOverrides): TracedRun {
    const { queue, workerId: worker } = this.#options;
    return { queue, worker, id: job.id, name: job.name, attempt: job.attempt, carrier: trace };
  }

  #limit(attempt: Attempt, timeoutMs: number, leftMs = timeoutMs): void {
    const { ports, handlers } = this.#options;
    const timer = ports.clock.after(leftMs, () => {
      if (handlers.host === undefined) return this.#timeOut(attempt, timeoutMs);
      // After this event loop has stalled, timers run before it reads the result that a sandbox sent in time.
      ports.later(() => attempt.timer === timer && this.#timeOut(attempt, timeoutMs));
    });
    attempt.timer = timer;
  }

  #timeOut(attempt: Attempt, timeoutMs: number): void {
    const { excusedMs } = attempt;
    attempt.excusedMs = 0;
    if (excusedMs > 0) {
      this.#limit(attempt, timeoutMs, excusedMs);
      return;
    }
    const error = new EchoMQError("job_timeout", `The handler ran longer than its timeout of ${timeoutMs} ms`, {
      details: { timeoutMs },
    });
    if (attempt.stepCalls > 0) attempt.hasWaitedForServer = true;
    this.#graceFor(attempt);
    attempt.stop(error);
  }

  /** Replaces the timeout with the grace period. */
  #graceFor(attempt: Attempt): void {
    const { ports, settings } = this.#options;
    attempt.timer?.cancel();
    attempt.timer = ports.clock.after(settings.stopGraceMs, () => this.#takeSlot(attempt));
  }

  /** Ends an attempt whose handler ignored the abort. */
  #takeSlot(attempt: Attempt): void {
    const { stopReason } = attempt;
    if (attempt.phase !== "running" || stopReason === undefined) return;
    if (attempt.handler === "running") {
      attempt.handler = "abandoned";
      this.#abandoned += 1;
    }
    this.#options.onStuck(attempt, stopReason);
    this.#threw(attempt, stopReason);
  }

  #returned(attempt: Attempt, value: unknown): void {
    if (attempt.phase !== "running") return;
    if (attempt.output?.deferEnd(() => this.#returned(attempt, value)) === true) return;
    if (attempt.suspend !== undefined) {
      this.#threw(attempt, attempt.stopReason);
      return;
    }
    // A handler that heard of its lost lease may have returned early. Any other has done the work.
    const mayBeUnfinished = attempt.isLost && attempt.context?.isWatched === true;
    if (mayBeUnfinished || attempt.stopReason?.code === "job_timeout") {
      this.#threw(attempt, attempt.stopReason);
      return;
    }
    if (attempt.cancelReason !== undefined) {
      this.#threw(attempt, attempt.cancelReason);
      return;
    }
    if (refusalOf(attempt) !== undefined) {
      this.#threw(attempt, undefined);
      return;
    }
    if (value === undefined) {
      this.#settleReturned(attempt, value, undefined);
      return;
    }
    const bytes = encodeResult(this.#options, attempt, value);
    if (typeof bytes === "string") this.#settleReturned(attempt, value, bytes);
    else {
      // The encoding has a timeout of its own, which does not make the job run again.
      if (attempt.stopReason === undefined) this.#cancelTimer(attempt);
      void bytes.then((encoded) => this.#settleReturned(attempt, value, encoded));
    }
  }

  #settleReturned(attempt: Attempt, value: unknown, bytes: Bytes | undefined): void {
    // The worker may have closed and requeued the job during encoding.
    if (attempt.phase !== "running") return;
    if (attempt.refusedBy !== undefined) {
      const problem = `job ${attempt.id} completed without a call that the limiter "${attempt.refusedBy}" refused.`;
      this.#options.log.warn("skipped-call", `${problem} Rethrow that error to make the job wait for a permit.`);
    }
    settleReturned(attempt, value, bytes);
    this.#end(attempt);
  }

  #threw(attempt: Attempt, thrown: unknown, isInvalid = false): void {
    // A handler that was told to stop does not wait for an unreachable server.
    const settle = () => this.#settleThrown(attempt, thrown, isInvalid);
    if (attempt.stopReason !== undefined || attempt.output?.deferEnd(settle) !== true) settle();
  }

  #settleThrown(attempt: Attempt, thrown: unknown, isInvalid: boolean): void {
    // Shutdown or the grace period has already ended the attempt.
    if (attempt.phase !== "running" || this.#suspendIfAsked(attempt) || this.#requeueAfterCrash(attempt, thrown))
      return;
    if (attempt.isLost) {
      this.#clear(attempt);
      this.#options.onDropped(attempt);
      return;
    }
    const { stopReason, deathText } = attempt;
    // Any other error of a cancelled job with steps uses an attempt, so that its clean-up gets another chance.
    const isCancel = attempt.cancelReason !== undefined && findError(thrown, ["cancelled"]) !== undefined;
    const cancelReason = isCancel ? attempt.cancelReason : stopReason;
    if (deathText !== undefined || cancelReason?.code === "cancelled") {
      if (deathText !== undefined) settleDead(attempt, deathText, thrown);
      else if (cancelReason !== undefined) settleCancelled(attempt, cancelReason);
      this.#end(attempt);
      return;
    }
    const timedOut = stopReason?.code === "job_timeout";
    const isFinal = isInvalid || (attempt.usesSteps && finalStepError(thrown) !== undefined);
    const control = timedOut ? undefined : isFinal ? UNRECOVERABLE : (controlOfThrown(thrown) ?? refusalOf(attempt));
    if (control !== undefined) {
      if (control.kind === "delay") attempt.permitWait = control.permit;
      settleControlled(attempt, thrown, control);
      this.#end(attempt);
      return;
    }
    const error = timedOut ? stopReason : thrown;
    if (timedOut ? attempt.hasWaitedForServer : isServerTrouble(thrown)) this.#rerunLater(attempt, error);
    else this.#fail(attempt, error);
  }

  /**
   * Requeues a job whose sandbox has died in a clean-up, and returns whether it is one. The clean-up counts such
   * crashes itself, so that one undo cannot use up the attempts that the others need.
   */
  #requeueAfterCrash(attempt: Attempt, error: unknown): boolean {
    const { saveCrash, stopReason } = attempt;
    if (saveCrash === undefined || this.#options.handlers.host === undefined) return false;
    if (stopReason === undefined ? !isEchoMQError(error, "sandbox_crashed") : stopReason.code !== "job_timeout")
      return false;
    this.#cancelTimer(attempt);
    this.#options.log.warn("interrupted", `the sandbox of job ${attempt.id} died. Its clean-up continues.`, { error });
    saveCrash().then(
      () => this.#endCrashed(attempt),
      () => {
        attempt.saveCrash = undefined;
        this.#threw(attempt, error);
      },
    );
    return true;
  }

  #endCrashed(attempt: Attempt): void {
    if (attempt.phase !== "running") return;
    settleGivenBack(attempt);
    this.#end(attempt);
  }

  /** Delays the job without using an attempt, because a server failure interrupted its handler. */
  #rerunLater(attempt: Attempt, error: unknown): void {
    const delayMs = rerunDelayMs(attempt.claimed.deferred);
    const message = `a server failure interrupted job ${attempt.id}. It will rerun without using an attempt.`;
    this.#options.log.warn("interrupted", message, { error, delayMs });
    settleDelayed(attempt, delayMs);
    this.#end(attempt);
  }

  #fail(attempt: Attempt, error: unknown): void {
    const { settings, ports } = this.#options;
    const { overrides } = this.#parsed.read(attempt.claimed.opts, settings);
    const attempts = overrides.attempts ?? settings.attempts;
    const delay = retryDelayMs(attempt, error, {
      overrides,
      settings,
      random: () => ports.random(),
      onBadDelay: (fault) => settings.logger.error(`job ${attempt.id}: its backoff function failed`, { error: fault }),
    });
    const finish = (delayMs: number) => {
      if (attempt.phase !== "running") return;
      settleFailed(attempt, error, { delayMs, attempts });
      this.#end(attempt);
    };
    if (typeof delay === "number") {
      finish(delay);
      return;
    }
    // The handler's timeout does not cover the backoff function.
    attempt.timer?.cancel();
    attempt.timer = ports.clock.after(BACKOFF_RESULT_MS_MAX, () => {
      settings.logger.error(`job ${attempt.id}: its backoff function timed out after ${BACKOFF_RESULT_MS_MAX} ms`);
      finish(BACKOFF_MS_DEFAULT);
    });
    void delay.then(finish);
  }

  #end(attempt: Attempt): void {
    if (attempt.mayHaveUnread) this.#options.onUnread(attempt);
    this.#clear(attempt);
    this.#options.onSettled(attempt);
  }

  #cancelTimer(attempt: Attempt): void {
    attempt.timer?.cancel();
    attempt.timer = undefined;
  }

  #clear(attempt: Attempt): void {
    this.#cancelTimer(attempt);
    attempt.runningNote?.close();
    attempt.runMs = this.#options.ports.clock.now() - attempt.startedAt;
    this.#options.prefetchSizer.note(attempt.runMs);
  }
}
