/**
 * An attempt as a sandbox or a batch gets it.
 *
 * The job may wait there before its handler starts. That wait counts toward its TTL and not toward its timeout, so the
 * host reports the start.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { TurnJob } from "../../command/turn-call.ts";
import { limiterKeys } from "../../permits/limiter-keys.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkerJob } from "../attempt/worker-job.ts";
import type { Workflows } from "../attempt/workflows.ts";
import { outputOf } from "../calls/attempt-output.ts";
import type { ChildAccess } from "../calls/children.ts";
import { AttemptChildren } from "../calls/children.ts";
import { markStarted } from "../claim/start-buffer.ts";
import type { AttemptEnder } from "../settlement/attempt-ender.ts";
import type { ServiceParts } from "../worker-services.ts";
import type { JobContext } from "./context.ts";
import type { TimeLimits } from "./time-limits.ts";

/** The parts that run handlers. */
export interface HandlerParts extends ServiceParts {
  readonly ender: AttemptEnder;
  readonly timeLimits: Readonly<TimeLimits>;
}

/**
 * Whether a job that has waited for its codec, a batch or a sandbox must be claimed again before it starts. Its TTL may
 * have ended. If the process has stalled meanwhile, another worker may have run it, or its deadline may have passed.
 */
export function isClaimOutdated({ clock, stalls, deadlines }: ServiceParts, attempt: Attempt): boolean {
  const { expiry, run, lease } = attempt;
  if (expiry !== undefined && !run.hasBegun && expiry.at <= clock.now()) return true;
  return (lease.until <= clock.now() || deadlines.hasOutdatedCheck(attempt)) && stalls.hasJustStalled;
}

/** One call of a hosted handler. */
export class HostedRun {
  readonly job: WorkerJob;
  readonly context: JobContext;
  readonly claimed: TurnJob;
  readonly #worker: HandlerParts;
  readonly #attempt: Attempt;
  #children: ChildAccess | undefined;

  constructor(worker: HandlerParts, attempt: Attempt, job: WorkerJob, context: JobContext) {
    const { clock } = worker;
    const { claimed, expiry, run } = attempt;
    this.job = job;
    this.context = context;
    this.claimed = claimed;
    this.#worker = worker;
    this.#attempt = attempt;
    if (expiry !== undefined)
      run.setLimit(
        "expiry",
        clock.after(expiry.at - clock.now(), () => this.#expire()),
      );
  }

  get hasTimeout(): boolean {
    return this.#attempt.run.timeoutMs > 0;
  }

  /** Whether the job was cancelled and its handler may go on to clean up. */
  get isCleaningUp(): boolean {
    return this.#attempt.workflow?.cancelReason !== undefined && this.#attempt.run.stopReason === undefined;
  }

  /** Returns the worker's side of one of the context's members. */
  hostOf(target: "children" | "output" | "limiter"): object {
    if (target === "output") return outputOf(this.#worker, this.#attempt);
    if (target === "limiter") return this.#worker.lines.hostOf(this.#attempt);
    this.#children ??= new AttemptChildren(this.#worker, this.#attempt);
    return this.#children;
  }

  /** Releases a limiter's permit whose function has died with its sandbox. If that fails, the permit expires. */
  releasePermit(line: Bytes, permit: Bytes): void {
    this.#worker.engine.act("PERMIT", limiterKeys(line), [permit, "0", "0"]).catch(() => {});
  }

  /** Creates the worker's side of the job's steps. */
  stepHost(): ReturnType<Workflows["hostOf"]> {
    return this.#worker.workflows.hostOf(this.#attempt);
  }

  /** Aborts the job if it or its claim expired while it waited, and returns whether it did. Call it before `begin`. */
  abortIfExpired(): boolean {
    const isExpired = isClaimOutdated(this.#worker, this.#attempt);
    if (isExpired) this.#expire();
    return isExpired;
  }

  /** Ends the job's TTL. Call it when the job is handed to its handler. */
  begin(): void {
    this.#attempt.run.begin();
  }

  /** Reports the job as running from now on, because its wait is no part of its run. Needs `waitingJobs`. */
  reportStart(): void {
    const { clock, longRuns, reporter, stats } = this.#worker;
    markStarted(this.#attempt, clock.now());
    longRuns.noteStart();
    reporter.started(this.job, stats);
  }

  /** Call it when the handler has started. */
  startTimeout(): void {
    const { phase, run } = this.#attempt;
    // A job that was cancelled before its start is already in its grace period.
    if (this.hasTimeout && phase === "running" && run.limit === undefined)
      this.#worker.timeLimits.startTimeout(this.#attempt, run.timeoutMs);
  }

  /** A host rejects a waiting job with the reason for its abort, and `closing` requeues it. */
  #expire(): void {
    this.#attempt.run.stop(new EchoMQError("closing", "The job expired before its handler started"));
  }
}
