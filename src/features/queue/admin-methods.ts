/** The methods of `Queue` that pause work, change many jobs at once and repair the queue. */

import { assertWorkerId } from "../admin/control-arguments.ts";
import { type DoctorOptions, inspectOptions } from "../admin/doctor-options.ts";
import { type DoctorReport, inspectQueue } from "../doctor/doctor.ts";
import {
  applyToJobs,
  type BulkOptions,
  type RetryDeadOptions,
  type RetryJobsOptions,
  retryDead,
} from "../search/bulk-actions.ts";
import { type CancelJobsOptions, cancelJobs } from "../search/cancel-jobs.ts";
import { type CleanOptions, cleanJobs } from "../search/clean-jobs.ts";
import { type DrainOptions, drainQueue } from "../search/drain-jobs.ts";
import type { JobFilter } from "../search/job-filter.ts";
import type { ObliterateOptions } from "./operator.ts";
import { QueryMethods } from "./query-methods.ts";
import { CONTEXT } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class AdminMethods<Payloads extends PayloadMap<Payloads>> extends QueryMethods<Payloads> {
  /**
   * Pauses the queue on all workers until you resume it. Running jobs finish. After this resolves, each worker starts
   * at most `concurrency` jobs that it had already claimed.
   */
  async pause(): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await context.operator.pause();
  }

  /** Resumes the queue. */
  async resume(): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await context.jobs.resume(context.queue);
  }

  /** Returns whether any client has paused the queue. */
  async isPaused(): Promise<boolean> {
    const context = this[CONTEXT].requireOpen();
    return await context.jobs.isPaused(context.queue);
  }

  /**
   * Pauses a worker by its `id` from {@link workers}. It requeues prefetched jobs and finishes running ones.
   * Takes effect immediately, or without pub/sub within two heartbeats (five if fully busy). The pause survives outages
   * of up to an hour and ends with the worker. Returns `unchanged` if already paused, `gone` if not listed.
   */
  async pauseWorker(id: string): Promise<"ok" | "unchanged" | "gone"> {
    const context = this[CONTEXT].requireOpen();
    assertWorkerId(id);
    return await context.jobs.pauseWorker(context.queue, id, true);
  }

  /** Resumes a worker paused by {@link pauseWorker}. */
  async resumeWorker(id: string): Promise<"ok" | "unchanged" | "gone"> {
    const context = this[CONTEXT].requireOpen();
    assertWorkerId(id);
    return await context.jobs.pauseWorker(context.queue, id, false);
  }

  /**
   * Requeues the dead jobs that match a filter and returns the count. It skips cancelled workflows, failed clean-ups
   * and workflows that may have rolled back by hand, as well as their parents and children. It also skips jobs whose
   * messages could be handled out of order; see `onSkip`.
   */
  async retryJobs(filter: JobFilter, options: RetryJobsOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await applyToJobs(context, "retryJobs", { filter, options });
  }

  /**
   * Requeues dead jobs in batches of 100, resets their retry counts and returns the number requeued. Stops at the
   * number that were dead when it started. Skips the same jobs as {@link retryJobs}.
   */
  async retryDead(options: RetryDeadOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await retryDead(context, options);
  }

  /** Makes the scheduled jobs that match a filter ready and returns the count. */
  async promoteJobs(filter: JobFilter, options: BulkOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await applyToJobs(context, "promoteJobs", { filter, options });
  }

  /**
   * Cancels the unfinished jobs that match a filter, each as `cancel` does, and returns the count. A job that changes
   * state meanwhile is neither missed nor counted twice. It does not wait for clean-ups, and skips the jobs that are
   * already cancelled or cleaning up.
   *
   * @throws EchoMQError `invalid_option` for a filter without a condition, or with one that is `undefined` or empty.
   * @example
   * await queue.cancelJobs({ lane: "tenant-7" }, { reason: "account closed" });
   */
  async cancelJobs(filter: JobFilter, options: CancelJobsOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await cancelJobs(context, filter, options);
  }

  /**
   * Removes the jobs that match a filter and returns the count. `state` is required and cannot be `active`.
   *
   * @throws EchoMQError `invalid_option` for a lane, ID, name or search text that is present, but `undefined` or empty.
   */
  async removeJobs(filter: JobFilter, options: BulkOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await applyToJobs(context, "removeJobs", { filter, options });
  }

  /**
   * Removes up to `limit` unlocked jobs that have been in a state longer than `olderThan`. Returns the count.
   *
   * @throws EchoMQError `unknown_state`, `invalid_option`, `invalid_lane`, before anything is removed.
   */
  async clean(options: CleanOptions): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await cleanJobs(context, options);
  }

  /**
   * Removes pending jobs and returns the count. Set `lanes` or `schedule` to include those jobs. Other jobs, pauses and
   * limits are unaffected.
   */
  async drain(options: DrainOptions = {}): Promise<number> {
    const context = this[CONTEXT].requireOpen();
    return await drainQueue(context, options);
  }

  /**
   * Deletes the queue and all its keys. Stop producers first, or new jobs may survive.
   *
   * The queue must be paused with no active jobs. `force` pauses it and deletes active jobs, whose handlers lose their
   * leases. After a connection error the queue stays paused: call this again.
   *
   * @throws EchoMQError `not_paused` or `jobs_active`; nothing is changed then.
   */
  async obliterate(options: ObliterateOptions = {}): Promise<void> {
    const context = this[CONTEXT].requireOpen();
    await context.operator.obliterate(options);
    context.adder.forgetName();
  }

  /**
   * Reports inconsistencies in the queue's keys, and fixes them with `repair`. Safe while workers run: each repair
   * rechecks atomically. Reads at most 1000 members at a time.
   *
   * @throws EchoMQError `unknown_option` or `invalid_option`, before anything is read.
   * @example
   * const { isClean, findings } = await queue.doctor();
   * for (const { code, key, detail, repair } of findings) console.log(code, key, detail, repair);
   */
  async doctor(options: DoctorOptions = {}): Promise<DoctorReport> {
    const context = this[CONTEXT].requireOpen();
    return await inspectQueue(context.engine, context.queue, inspectOptions(options));
  }
}
