/**
 * Calls `onPoison` for jobs that this worker's sweep found at the crash limit, or whose clean-up it ran afterwards.
 *
 * Calls are sequential and never block the worker. Each gets 30 seconds, and at most 1000 jobs wait. Jobs missed
 * through overflow, shutdown or a lost reply are still in `dead`, with `deathReason` `crashed`.
 */

import { beforeTimeout } from "../../../core/support/timeout-after.ts";
import { KEEP_ALL } from "../../../protocol/shared-values.ts";
import { Jobs } from "../../command/job-commands.ts";
import type { Keep } from "../../command/retention-policy.ts";
import { storedJob } from "../../job/job.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkerSettings } from "../settings/worker-settings.ts";
import type { WorkerBase } from "../worker-base.ts";

/** How long a hook call is awaited. It is not aborted afterwards. */
export const POISON_HOOK_MS_MAX = 30_000;

export const POISON_WAITING_MAX = 1000;

/** How long a crashed job is kept for `onPoison` when retention is off. */
const POISON_KEPT_MS = 60_000;

/** Whether an attempt ends the clean-up of a job that had reached the crash limit. */
export function diesOfCrashes({ workflow }: Attempt): boolean {
  return workflow?.death?.isCrash === true;
}

/** Retention for jobs at the crash limit, extended so that `onPoison` can read them. */
export function keepCrashed({ keepDead, onPoison }: WorkerSettings): Keep {
  return keepDead.count === 0 && onPoison !== undefined ? { count: KEEP_ALL, ms: POISON_KEPT_MS } : keepDead;
}

/** Calls a worker's `onPoison` hook. */
export class PoisonReporter {
  readonly #worker: WorkerBase;
  #waiting: string[] = [];
  #run: Promise<void> | undefined;
  #isStopped = false;
  /** Resolved by {@link PoisonReporter.abandon}, so that a hung hook leaves no timer running. */
  readonly #abandoned = Promise.withResolvers<void>();

  constructor(worker: WorkerBase) {
    this.#worker = worker;
  }

  /** Call it once the server has acknowledged an attempt. */
  noteEnd(attempt: Attempt): void {
    if (diesOfCrashes(attempt)) this.report([attempt.id]);
  }

  /** Queues jobs that have just died. Those with another reason are skipped later. */
  report(ids: readonly string[]): void {
    if (this.#isStopped) {
      if (ids.length > 0) this.#warnSkipped(ids.length);
      return;
    }
    const room = Math.max(0, POISON_WAITING_MAX - this.#waiting.length);
    this.#waiting.push(...ids.slice(0, room));
    if (ids.length > room)
      this.#worker.reporter.warn(`onPoison is too slow and was skipped for ${ids.length - room} dead jobs`);
    if (this.#waiting.length > 0) this.#run ??= this.#reportAll();
  }

  /** Resolves when all jobs are reported or abandoned. */
  ended(): Promise<void> {
    return this.#run ?? Promise.resolve();
  }

  /** Stops reporting and logs how many jobs were skipped. */
  abandon(): void {
    this.#isStopped = true;
    const left = this.#waiting.length;
    this.#waiting = [];
    this.#abandoned.resolve();
    if (left > 0) this.#warnSkipped(left);
  }

  async #reportAll(): Promise<void> {
    for (let id = this.#waiting.shift(); id !== undefined; id = this.#waiting.shift()) {
      try {
        await this.#reportOne(id);
      } catch (error) {
        this.#failed(id, error);
      }
    }
    this.#run = undefined;
  }

  async #reportOne(id: string): Promise<void> {
    const { engine, queue, clock, actions, settings } = this.#worker;
    const { onPoison, codec, resultBytesMax: payloadBytesMax, crashLimit } = settings;
    const row = await new Jobs(engine).getRow(queue, id);
    if (row === undefined || this.#isStopped) return;
    const job = await storedJob({ actions, codec, payloadBytesMax }, id, row);
    // A cancelled job dies at its first stall but is not poison.
    if (job.deathReason !== "crashed") return;
    // A clean-up starts with a new crash count.
    const crashes = job.cleanUp === undefined ? job.crashes : Math.max(job.crashes, crashLimit);
    const ending = Promise.resolve(onPoison?.(job, { crashes }));
    const isOver = await beforeTimeout(clock, Promise.race([ending, this.#abandoned.promise]), POISON_HOOK_MS_MAX);
    if (this.#isStopped) ending.catch((error: unknown) => this.#failed(id, error));
    else if (isOver) await ending;
    else this.#worker.reporter.warn(`stopped waiting for onPoison for job ${id} after ${POISON_HOOK_MS_MAX} ms`);
  }

  #failed(id: string, error: unknown): void {
    this.#worker.logger.error(`${this.#worker.reporter.subject}: onPoison failed for job ${id}`, { error });
  }

  #warnSkipped(count: number): void {
    this.#worker.reporter.warn(`closed before onPoison was called for ${count} dead jobs`);
  }
}
