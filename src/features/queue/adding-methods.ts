/** The methods of `Queue` that add jobs, wait for their results and manage deduplication IDs. */

import { EchoMQError } from "../../protocol/errors.ts";
import { dedupName } from "../deduplication/dedup-name.ts";
import type { AddedJob } from "../job/job.ts";
import type { UncheckedItem } from "../job/job-adder.ts";
import type { JobOptions } from "../job/job-options.ts";
import type { AddAndWaitOptions } from "../job/job-results.ts";
import type { AnyResultOf, NameWithResult, ResultOf } from "../job/result-types.ts";
import type { ResultOptions } from "../job/result-value.ts";
import { CONTEXT, type QueueContext } from "./queue-context.ts";
import type { PayloadMap } from "./queue-options.ts";
import type { AddedJobOf, BulkItem, NameWithOptionalData } from "./queue-types.ts";

/** A part of `Queue`; see queue.ts. */
export abstract class AddingMethods<Payloads extends PayloadMap<Payloads>> {
  protected abstract get [CONTEXT](): QueueContext;

  /**
   * Adds a job and resolves once it is stored. If its ID exists, `outcome` is `duplicate`.
   *
   * Always await it: server errors are also emitted as `error`, but an unhandled validation error ends the process.
   *
   * @throws EchoMQError `invalid_name`, `invalid_payload`, `payload_too_large`, `invalid_option`, `unknown_option`,
   *   `invalid_id`, `kind`, `overloaded`, `closed`. Server and connection errors carry `details.id`. Retrying with that
   *   ID adds no duplicate while the job exists, but reruns a job that has completed meanwhile.
   */
  add<Name extends NameWithOptionalData<Payloads>>(
    name: Name,
    data?: Payloads[Name],
    options?: JobOptions,
  ): Promise<AddedJob<Payloads[Name], Name>>;
  /** Adds a job whose type requires data. Resolves once it is stored. */
  add<Name extends keyof Payloads & string>(
    name: Name,
    data: Payloads[Name],
    options?: JobOptions,
  ): Promise<AddedJob<Payloads[Name], Name>>;
  add<Name extends keyof Payloads & string>(
    name: Name,
    data: Payloads[Name],
    options?: JobOptions,
  ): Promise<AddedJob<Payloads[Name], Name>> {
    const context = this[CONTEXT];
    if (context.isClosed) return Promise.reject(context.closedError());
    return context.adder.add(name, data, options) as Promise<AddedJob<Payloads[Name], Name>>;
  }

  /**
   * Adds jobs in order. If an item is invalid, stores nothing and throws `invalid_bulk` with `details.index` and
   * `cause`.
   *
   * Jobs are sent in batches, each atomic. After a connection error, `details.ids` lists all IDs and `details.failed`
   * the indexes of unconfirmed items. Retry only those, with their IDs: the others may have completed and would run
   * again.
   */
  async addBulk(items: readonly BulkItem<Payloads>[]): Promise<AddedJobOf<Payloads>[]> {
    const context = this[CONTEXT].requireOpen();
    if (!Array.isArray(items))
      throw new EchoMQError("invalid_option", "addBulk takes an array of { name, data, opts }");
    const jobs = await context.adder.addAll(items as readonly UncheckedItem[]);
    return jobs as AddedJobOf<Payloads>[];
  }

  /**
   * Adds a job and returns its result, which is kept for `opts.keepResult` (default one minute). For a duplicate, waits
   * for the existing job. A timeout does not cancel the job.
   *
   * @param options.timeout how long to wait, default one minute; {@link JobOptions} go in `opts`.
   * @throws EchoMQError what `add` and {@link result} throw; `details.id` names the job.
   */
  addAndWait<Name extends NameWithResult<Payloads>>(
    name: Name,
    data: Payloads[Name],
    options?: AddAndWaitOptions,
  ): Promise<ResultOf<Payloads[Name]>>;
  /** Adds a job that declares no result type, and returns its result. */
  addAndWait<Result = unknown, Name extends keyof Payloads & string = keyof Payloads & string>(
    name: Name,
    data: Payloads[Name],
    options?: AddAndWaitOptions,
  ): Promise<Result>;
  async addAndWait<Name extends keyof Payloads & string>(
    name: Name,
    data: Payloads[Name],
    options: AddAndWaitOptions = {},
  ): Promise<unknown> {
    const context = this[CONTEXT].requireOpen();
    return await context.results.addAndWait((opts) => this.add(name, data, opts), options);
  }

  /**
   * Waits for a job to finish and returns its handler's result. See {@link Job.result}.
   *
   * @throws EchoMQError `invalid_id`, `invalid_option`, `job_failed`, `job_removed`, `result_timeout`,
   *   `result_too_large`, `overloaded`, `closed`.
   */
  async result<Result = AnyResultOf<Payloads>>(id: string, options?: ResultOptions): Promise<Result> {
    const context = this[CONTEXT].requireOpen();
    return (await context.results.result(id, options)) as Result;
  }

  /**
   * Returns the ID of the existing job that holds a deduplication ID, or `undefined`.
   *
   * @throws EchoMQError `invalid_deduplication` for an invalid deduplication ID.
   */
  async getDeduplicationJobId(deduplicationId: string): Promise<string | undefined> {
    const context = this[CONTEXT].requireOpen();
    const id = await context.jobs.getNamed(context.queue, dedupName(deduplicationId));
    if (id === undefined || (await context.jobs.getState(context.queue, id)) === "absent") return undefined;
    return id;
  }

  /**
   * Releases a deduplication ID without changing its job. Returns whether it was held.
   *
   * @throws EchoMQError `invalid_deduplication` for an invalid deduplication ID.
   */
  async removeDeduplicationKey(deduplicationId: string): Promise<boolean> {
    const context = this[CONTEXT].requireOpen();
    return await context.jobs.freeName(context.queue, dedupName(deduplicationId));
  }
}
