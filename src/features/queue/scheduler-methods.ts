/** The methods of `Queue` that manage job schedulers (cron jobs). */

import type { JobScheduler, RunNowResult } from "../scheduler/job-scheduler.ts";
import type { RepeatOptions, SchedulerTemplate } from "../scheduler/scheduler-options.ts";
import type { SchedulerPage, SchedulerPageOptions } from "../scheduler/scheduler-registry.ts";
import { CONTEXT } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";
import { SettingsMethods } from "./settings-methods.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class SchedulerMethods<Payloads extends PayloadMap<Payloads>> extends SettingsMethods<Payloads> {
  /**
   * Creates or updates a scheduler. A worker creates one job per occurrence, by server time. Repeating the same call
   * changes nothing, so it is safe at startup. Changes apply from the next occurrence.
   *
   * @param id 1 to 256 bytes; the name of the scheduler, not of its jobs.
   * @param repeat the schedule: `every` or `pattern`, with `tz`, `startDate`, `endDate`, `limit` and others.
   * @param template the job template: `name` (default: the id), `data`, `opts` as in `add`.
   * @throws EchoMQError `invalid_name`, `invalid_schedule`, `invalid_pattern`, `invalid_time_zone`, `end_before_start`,
   *   `never_occurs`, `invalid_option`, `unknown_option`, `invalid_payload`, `payload_too_large`, `shared_mode`,
   *   `full`, `closed`; nothing is written.
   * @example
   * await queue.upsertJobScheduler("report", { pattern: "0 6 * * 1-5", tz: "Europe/Berlin" }, { name: "report" });
   */
  async upsertJobScheduler<Name extends keyof Payloads & string>(
    id: string,
    repeat: RepeatOptions,
    template?: SchedulerTemplate<Name, Payloads[Name]>,
  ): Promise<JobScheduler> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.upsert(id, repeat, template);
  }

  /** Returns a scheduler, or `undefined` if it does not exist. */
  async getJobScheduler(id: string): Promise<JobScheduler | undefined> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.get(id);
  }

  /**
   * Returns a page of schedulers by next occurrence, ended ones last. One that fires while you page may appear twice.
   *
   * @throws EchoMQError `invalid_option` for a limit out of range or an invalid cursor.
   */
  async getJobSchedulers(options: SchedulerPageOptions = {}): Promise<SchedulerPage> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.list(options);
  }

  /** Removes a scheduler, but not its jobs. Returns whether it existed. */
  async removeJobScheduler(id: string): Promise<boolean> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.removeJobScheduler(id);
  }

  /** Creates a scheduler's job now. Respects `overlap`; does not affect `limit` or the next occurrence. */
  async runJobScheduler(id: string): Promise<RunNowResult> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.runJobScheduler(id);
  }

  /** Returns up to `count` (1 to 1000, default 10) upcoming occurrences; none for an ended or missing scheduler. */
  async previewJobScheduler(id: string, count?: number): Promise<Date[]> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.previewJobScheduler(id, count);
  }

  /** Skips the next occurrence and returns its time, or `undefined` if there is none. */
  async skipJobScheduler(id: string): Promise<Date | undefined> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.skipJobScheduler(id);
  }

  /** Stops a scheduler from adding jobs until you resume it, even if it is upserted. Returns whether it exists. */
  async pauseJobScheduler(id: string): Promise<boolean> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.pauseJobScheduler(id);
  }

  /** Resumes a scheduler, without the occurrences that passed during the pause. Returns whether it exists. */
  async resumeJobScheduler(id: string): Promise<boolean> {
    const context = this[CONTEXT].requireOpen();
    return await context.schedulers.resumeJobScheduler(id);
  }
}
