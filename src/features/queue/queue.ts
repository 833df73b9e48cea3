/// <reference lib="esnext.disposable" preserve="true" />
/**
 * The producer API: adds, reads and manages jobs. `Queue` adds a connection to this class.
 *
 * Input is validated before any write. Expected outcomes (duplicate, gone, locked) are returned, not thrown. Adds are
 * batched by add-batcher.ts.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { warnIfShared } from "../../core/engine/shared-mode-warnings.ts";
import {
  CLOSE_TIMEOUT_MS_DEFAULT,
  KEEP_LOGS_DEFAULT,
  KEEP_LOGS_MAX,
  PAYLOAD_BYTES_MAX_DEFAULT,
  PRIORITY_MAX,
} from "../../core/support/defaults.ts";
import { checkedDelayMs, type Duration, durationMs } from "../../core/support/duration.ts";
import type { EngineLease } from "../../core/support/engine-lease.ts";
import {
  assertBoolean,
  assertKnownOptions,
  assertLane,
  assertWhole,
  checkedLogger,
} from "../../core/support/option-check.ts";
import { withAliases } from "../../core/support/renamed.ts";
import { within } from "../../core/support/with-deadline.ts";
import { arrayOf, bytesFrom, textOf } from "../../protocol/bytes.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { assertQueueName } from "../../protocol/key.ts";
import type { StateAnswer } from "../../protocol/registry.generated.ts";
import { assertReason, assertWorkerId } from "../admin/control-arguments.ts";
import { type DoctorOptions, inspectOptions } from "../admin/doctor-options.ts";
import { type Explanation, explainJob } from "../admin/explain.ts";
import { warnOfOlderWorkers } from "../admin/older-workers.ts";
import {
  type CleanOptions,
  type DrainOptions,
  type ObliterateOptions,
  Operator,
  type RetryDeadOptions,
} from "../admin/operator.ts";
import type { MinuteCount, PageOptions } from "../admin/queue-queries.ts";
import { QueueQueries } from "../admin/queue-queries.ts";
import { readWorkers, type WorkerInfo } from "../admin/worker-registry.ts";
import { findId } from "../command/id-lookup.ts";
import type { IdPage } from "../command/id-page.ts";
import { Jobs } from "../command/job-commands.ts";
import { Lanes } from "../command/lane-commands.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import type { QueueNamesOptions } from "../command/queue-names.ts";
import { type PriorityOptions, type QueueOrder, readQueueOrder, setQueueOrder } from "../command/queue-order.ts";
import { COUNT_WORDS, type CountName, type ListedState } from "../command/state-names.ts";
import { dedupName } from "../deduplication/dedup-name.ts";
import { type DoctorReport, inspectQueue } from "../doctor/doctor.ts";
import { checkedEventsOption, type EventKeeping, readEventKeeping, setEventKeeping } from "../event/event-storage.ts";
import { removeJob } from "../flow/flow-removal.ts";
import { type FlowRetry, retryFlow } from "../flow/flow-retry.ts";
import { delayJob, promoteJob } from "../flow/job-actions.ts";
import type { JobPlace } from "../flow/job-place.ts";
import { type AddedJob, type JobActions, type StoredJob, storedJob } from "../job/job.ts";
import { JobAdder, type UncheckedItem } from "../job/job-adder.ts";
import {
  checkedRetry,
  type RemoveOptions,
  type RetryFlowOptions,
  type RetryOptions,
  type RetryOutcome,
  type RetryState,
  removesChildren,
  skipsFailedChildren,
} from "../job/job-arguments.ts";
import type { JobOptions } from "../job/job-options.ts";
import { readJobPage, readJobs } from "../job/job-page.ts";
import { type AddAndWaitOptions, JobResults } from "../job/job-results.ts";
import { type LogEntry, readLogEntries } from "../job/log-entries.ts";
import type { IfDeclared, NameWithResult, ResultOf } from "../job/result-types.ts";
import type { ResultOptions } from "../job/result-value.ts";
import { readOverrides } from "../job/stored-options.ts";
import { Lane } from "../lane/lane.ts";
import { type LanePage, type LanePageOptions, readLanePage } from "../lane/lane-page.ts";
import type { LaneStatus } from "../lane/lane-status.ts";
import { countRunnable } from "../lane/runnable-count.ts";
import { readTopLanes, type TopLanesOptions } from "../lane/top-lanes.ts";
import { encodePayload } from "../payload/json-codec.ts";
import { PayloadCodec } from "../payload/payload-codec.ts";
import {
  type LimitsChange,
  type LimitsPlace,
  type QueueLimits,
  readQueueLimits,
  setQueueLimits,
} from "../rate-limit/limits.ts";
import { warnOfBareAge } from "../retention/bare-age-warning.ts";
import {
  type QueueRetention,
  type RetentionChange,
  readQueueRetention,
  setQueueRetention,
} from "../retention/queue-retention.ts";
import type { JobScheduler, RunNowResult } from "../scheduler/job-scheduler.ts";
import type { RepeatOptions, SchedulerTemplate } from "../scheduler/scheduler-options.ts";
import { JobSchedulers, type SchedulerPage, type SchedulerPageOptions } from "../scheduler/scheduler-registry.ts";
import { applyToJobs, type BulkOptions, type RetryJobsOptions } from "../search/bulk-actions.ts";
import type { JobFilter } from "../search/job-filter.ts";
import type { ScanSource } from "../search/job-scan.ts";
import { type SearchOptions, type SearchPage, searchJobs } from "../search/search-jobs.ts";
import { type QueueOverview, readOverview } from "../stats/queue-overview.ts";
import { type QueueStats, readStats, type StatsOptions } from "../stats/queue-stats.ts";
import { cancelWorkflow } from "../steps/cancel-workflow.ts";
import { readSteps, type StepInfo } from "../steps/read-steps.ts";
import { retryFromStep } from "../steps/retry-from-step.ts";
import { type SendArguments, sendMessage } from "../steps/send-message.ts";
import type { SendOutcome } from "../steps/step-commands.ts";
import { checkQueueOptions, type PayloadMap, type QueueOptions } from "./queue-options.ts";
import { type LocalQueueEvents, QueueReporter } from "./queue-reporter.ts";

/** One item of {@link QueueCore.addBulk}. */
export type BulkItem<Payloads extends PayloadMap<Payloads>> = {
  readonly [Name in keyof Payloads & string]: {
    readonly name: Name;
    readonly data: Payloads[Name];
    readonly opts?: JobOptions;
  };
}[keyof Payloads & string];

/** The job names whose data may be omitted, because their type accepts the default `{}`. */
export type NameWithOptionalData<Payloads> = keyof Payloads &
  string &
  {
    [Name in keyof Payloads]: Record<string, never> extends Payloads[Name] ? Name : never;
  }[keyof Payloads];

/** The result of `add`. Checking `job.name` narrows the data type. */
export type AddedJobOf<Payloads> = {
  [Name in keyof Payloads & string]: AddedJob<Payloads[Name], Name>;
}[keyof Payloads & string];

/** A stored job. Checking `job.name` narrows the data type. */
export type StoredJobOf<Payloads> = {
  [Name in keyof Payloads & string]: StoredJob<Payloads[Name], Name> &
    IfDeclared<Payloads[Name], { readonly returnValue: ResultOf<Payloads[Name]> | undefined }, unknown>;
}[keyof Payloads & string];

/** The producer API of a queue. */
export class QueueCore<Payloads extends PayloadMap<Payloads> = Record<string, unknown>>
  implements JobActions, AsyncDisposable
{
  readonly name: string;
  readonly #lease: EngineLease;
  readonly #jobs: Jobs;
  readonly #lanes: Lanes;
  readonly #adder: JobAdder;
  readonly #queries: QueueQueries;
  readonly #operator: Operator;
  readonly #logger: Logger;
  readonly #reporter: QueueReporter;
  readonly #codec: PayloadCodec;
  readonly #payloadBytesMax: number;
  readonly #results: JobResults;
  readonly #schedulers: JobSchedulers;
  #closing: Promise<void> | undefined;

  /**
   * @param lease released by `close`. If the constructor throws, the caller must release it.
   * @throws EchoMQError `invalid_queue`, `unknown_option`, `invalid_option`.
   */
  constructor(name: string, lease: EngineLease, options: QueueOptions<Payloads> = {}) {
    assertQueueName(name);
    checkQueueOptions(options);
    const { ports } = lease.engine;
    this.name = name;
    this.#lease = lease;
    this.#logger = checkedLogger(options.logger, ports.logger);
    this.#codec = new PayloadCodec(options.codec);
    this.#payloadBytesMax = options.defaultJobOptions?.sizeLimit ?? PAYLOAD_BYTES_MAX_DEFAULT;
    this.#reporter = new QueueReporter(name, ports.clock, this.#logger);
    this.#jobs = new Jobs(lease.engine);
    this.#queries = new QueueQueries(lease.engine, this.#jobs, name);
    this.#operator = new Operator(lease.engine, this.#jobs, name);
    this.#lanes = new Lanes(lease.engine);
    this.#adder = new JobAdder({
      queue: name,
      engine: lease.engine,
      jobs: this.#jobs,
      actions: this,
      logger: this.#logger,
      options,
      codec: this.#codec,
      onError: (error) => this.#reporter.report(error),
    });
    const parts = {
      engine: lease.engine,
      queue: name,
      adder: this.#adder,
      codec: this.#codec,
      payloadBytesMax: this.#payloadBytesMax,
      logger: this.#logger,
    };
    this.#results = new JobResults({ ...parts, jobs: this.#jobs, defaults: options.defaultJobOptions });
    this.#schedulers = new JobSchedulers(parts);
    const keeping = checkedEventsOption(options.events);
    if (keeping !== undefined)
      setEventKeeping(this.#limitsPlace, keeping).catch((error) => this.#reporter.report(error));
  }

  /** The low-level commands on the same engine. */
  get jobs(): Jobs {
    return this.#jobs;
  }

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
    if (this.#closing !== undefined) return Promise.reject(this.#closedError());
    return this.#adder.add(name, data, options) as Promise<AddedJob<Payloads[Name], Name>>;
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
    this.#assertOpen();
    if (!Array.isArray(items))
      throw new EchoMQError("invalid_option", "addBulk takes an array of { name, data, opts }");
    const jobs = await this.#adder.addAll(items as readonly UncheckedItem[]);
    return jobs as AddedJobOf<Payloads>[];
  }

  /**
   * Returns the ID of the existing job that holds a deduplication ID, or `undefined`.
   *
   * @throws EchoMQError `invalid_deduplication` for an invalid deduplication ID.
   */
  async getDeduplicationJobId(deduplicationId: string): Promise<string | undefined> {
    this.#assertOpen();
    const id = await this.#jobs.getNamed(this.name, dedupName(deduplicationId));
    if (id === undefined || (await this.#jobs.getState(this.name, id)) === "absent") return undefined;
    return id;
  }

  /**
   * Releases a deduplication ID without changing its job. Returns whether it was held.
   *
   * @throws EchoMQError `invalid_deduplication` for an invalid deduplication ID.
   */
  async removeDeduplicationKey(deduplicationId: string): Promise<boolean> {
    this.#assertOpen();
    return await this.#jobs.freeName(this.name, dedupName(deduplicationId));
  }

  /** Returns a job, or `undefined` if it does not exist, for example because it was deleted on completion. */
  async getJob(id: string): Promise<StoredJobOf<Payloads> | undefined> {
    this.#assertOpen();
    const own = await this.#idOf(id);
    const row = await this.#jobs.getRow(this.name, own);
    if (row === undefined) return undefined;
    return (await storedJob(this.#pageSource(), own, row)) as unknown as StoredJobOf<Payloads>;
  }

  /**
   * Returns the named counts, by default all of `pending lanes active scheduled awaiting_children dead completed
   * failed`. `pending` excludes jobs in `lanes`.
   *
   * @throws EchoMQError `unknown_state` with a suggested name.
   */
  async getJobCounts<Word extends CountName = CountName>(...words: readonly Word[]): Promise<Record<Word, number>> {
    this.#assertOpen();
    if (words.length > 0) return await this.#jobs.getCounts(this.name, words);
    const counts = await this.#jobs.getCounts(this.name, COUNT_WORDS);
    return withAliases(counts, { scheduled: counts.schedule, awaiting_children: counts.awaiting });
  }

  /**
   * Returns jobs in the given states: `pending active scheduled awaiting_children dead completed`.
   *
   * The states are concatenated in order. `start` and `end` are inclusive indexes that span at most 1000 jobs. Each
   * state is listed newest first, or in run order with `ascending`.
   */
  async getJobs(
    states: ListedState | readonly ListedState[],
    start = 0,
    end?: number,
    ascending = false,
  ): Promise<StoredJobOf<Payloads>[]> {
    this.#assertOpen();
    assertBoolean(ascending, "ascending");
    const list = Array.isArray(states) ? (states as readonly ListedState[]) : [states as ListedState];
    const page = await readJobPage(this.#pageSource(), { states: list, start, end, ascending });
    return page as unknown as StoredJobOf<Payloads>[];
  }

  /**
   * Returns a page of IDs and the next cursor. A job that does not move is listed exactly once. Active jobs move on
   * lease renewal and may appear twice.
   *
   * @throws EchoMQError `unknown_state`, `invalid_option` (limit, cursor, from), `invalid_lane`.
   */
  async listIds(state: ListedState, options: PageOptions = {}): Promise<IdPage> {
    this.#assertOpen();
    return await this.#queries.listIds(state, options);
  }

  /** Like {@link QueueCore.listIds}, but returns jobs. Omits jobs deleted during the read. */
  async listJobs(
    state: ListedState,
    options: PageOptions = {},
  ): Promise<{ readonly jobs: StoredJobOf<Payloads>[]; readonly cursor: string | undefined }> {
    const { ids, cursor } = await this.listIds(state, options);
    const jobs = await readJobs(this.#pageSource(), ids);
    return { jobs: jobs as unknown as StoredJobOf<Payloads>[], cursor };
  }

  /** Returns the number of pending and scheduled jobs, including those in lanes. */
  async count(): Promise<number> {
    const { pending, lanes, schedule } = await this.getJobCounts("pending", "lanes", "schedule");
    return pending + lanes + schedule;
  }

  /**
   * Returns how long the longest-waiting job has been ready, in ms by server time, or `undefined` if none is waiting.
   * Delays, backoff and waiting for children do not count. Samples the first 64 priorities of the queue or lane.
   */
  async oldestPendingAge(options: { readonly lane?: string } = {}): Promise<number | undefined> {
    this.#assertOpen();
    return await this.#queries.oldestPendingAge(options);
  }

  /**
   * Returns completed and dead counts for each of the last `minutes` (1 to 240, default 60), ending with the current
   * minute.
   */
  async throughput(options: { readonly minutes?: number } = {}): Promise<MinuteCount[]> {
    this.#assertOpen();
    return await this.#queries.throughput(options);
  }

  /** Lists matching jobs from all lanes, without their data. Continue until the cursor is `undefined`. */
  async searchJobs(filter: JobFilter = {}, options: SearchOptions = {}): Promise<SearchPage> {
    this.#assertOpen();
    return await searchJobs(this.#pageSource(), filter, options);
  }

  /** Returns throughput, failures, and wait and run times for up to 8 days, in total and by job name. */
  async getStats(options: StatsOptions = {}): Promise<QueueStats> {
    this.#assertOpen();
    return await readStats(this.#lease.engine, this.name, options);
  }

  /** Returns job counts by state at a bounded cost, however many lanes there are. Use it for polling. */
  async getOverview(): Promise<QueueOverview> {
    this.#assertOpen();
    return await readOverview(this.#lease.engine, this.jobs, this.name);
  }

  /**
   * Returns all registered queue names in byte order. With `scan`, or if the registry is empty, also scans the keyspace
   * for queues created by other clients.
   */
  async queues(options: QueueNamesOptions = {}): Promise<string[]> {
    this.#assertOpen();
    return await this.#queries.queues(options);
  }

  /** Returns the job's current state, or `absent` if it no longer exists. */
  async getState(id: string): Promise<StateAnswer> {
    this.#assertOpen();
    return await this.#jobs.getState(this.name, await this.#idOf(id));
  }

  /**
   * Explains why a job is or is not running, as structured `reasons` and readable `text`. Read-only.
   *
   * @throws EchoMQError `invalid_id` for a malformed id.
   */
  async explain(id: string): Promise<Explanation> {
    this.#assertOpen();
    const own = await this.#idOf(id);
    return await explainJob({ engine: this.#lease.engine, keys: new QueueKeys(this.name) }, own);
  }

  /** Returns up to 1000 workers, most recently seen first. A killed worker stays listed for ten heartbeats. */
  async workers(): Promise<WorkerInfo[]> {
    this.#assertOpen();
    return await readWorkers({ engine: this.#lease.engine, keys: new QueueKeys(this.name) });
  }

  /**
   * Pauses a worker by its `id` from {@link QueueCore.workers}. It requeues prefetched jobs and finishes running ones.
   * Takes effect immediately, or without pub/sub within two heartbeats (five if fully busy). The pause survives outages
   * of up to an hour and ends with the worker. Returns `unchanged` if already paused, `gone` if not listed.
   */
  async pauseWorker(id: string): Promise<"ok" | "unchanged" | "gone"> {
    this.#assertOpen();
    assertWorkerId(id);
    return await this.#jobs.pauseWorker(this.name, id, true);
  }

  /** Resumes a worker paused by {@link QueueCore.pauseWorker}. */
  async resumeWorker(id: string): Promise<"ok" | "unchanged" | "gone"> {
    this.#assertOpen();
    assertWorkerId(id);
    return await this.#jobs.pauseWorker(this.name, id, false);
  }

  /**
   * Cancels a job from any process. Returns `removed` for a waiting or scheduled job, `marked` for an active one, and
   * `gone` for a missing or finished one.
   *
   * An active job's signal is aborted immediately, or without pub/sub at the next renewal (a third of the lease). If
   * the handler throws or exceeds `stopGrace`, the job is dead with `reason` as its error. If it returns, the job
   * completes. A job that has stored steps is always `marked`: its pending step throws, and it dies after its clean-up.
   *
   * @param reason passed to the handler and stored; at most 4096 bytes.
   * @throws EchoMQError `invalid_option`, `invalid_id`.
   */
  async cancel(id: string, reason = ""): Promise<"marked" | "removed" | "gone"> {
    this.#assertOpen();
    assertReason(reason);
    const outcome = await cancelWorkflow(this.#lease.engine, await this.#placeOf(id), reason);
    if (outcome === "marked") warnIfShared(this.#lease.engine, this.#logger, "cancel() of an active job");
    return outcome;
  }

  /**
   * Removes a job in any state, unless it is locked. If it is running, its handler's signal is aborted.
   *
   * @throws EchoMQError `unknown_option` or `invalid_option`, before anything is removed.
   */
  remove(id: string, options: RemoveOptions | undefined): Promise<"ok" | "gone" | "locked">;
  /** Removes a job in any state, unless it is locked, and leaves its children. A running handler is aborted. */
  remove(id: string): Promise<"ok" | "gone" | "locked">;
  async remove(id: string, options?: RemoveOptions): Promise<"ok" | "gone" | "locked"> {
    this.#assertOpen();
    const removeChildren = removesChildren(options);
    return await removeJob(this.#lease.engine, await this.#placeOf(id), removeChildren);
  }

  /**
   * Requeues a job and resets its retry count, if it is in `state`. Pass `completed` to rerun a retained job, which
   * discards its return value.
   *
   * @throws EchoMQError `invalid_option` for an invalid state.
   */
  retry(id: string, state: RetryState | RetryOptions | undefined): Promise<RetryOutcome>;
  /** Requeues a dead job and resets its retry count. A parent first waits for its dead required descendants. */
  retry(id: string): Promise<"ok" | "gone" | "not_dead" | "child_missing">;
  async retry(id: string, state?: RetryState | RetryOptions): Promise<RetryOutcome> {
    this.#assertOpen();
    const request = checkedRetry(state);
    return await retryFromStep(this.#lease.engine, await this.#placeOf(id), request);
  }

  /** Retries the flow that contains a job: its dead ancestors, and all their dead required descendants. */
  async retryFlow(id: string, options: RetryFlowOptions = {}): Promise<FlowRetry> {
    this.#assertOpen();
    const skips = skipsFailedChildren(options);
    return await retryFlow(this.#lease.engine, await this.#placeOf(id), skips);
  }

  /**
   * Sends a message to a job's `step.wait`. It is kept until a wait takes it.
   *
   * @throws EchoMQError `invalid_name`, `invalid_payload`, `payload_too_large`, or `full` if the job has buffered 1000
   *   messages or 16 MiB.
   * @example
   * await queue.send("order-4711", "approve", { by: "ada" }, { key: "click-1" });
   */
  async send<Messages = Record<string, unknown>>(
    id: string,
    ...message: SendArguments<NoInfer<Messages>>
  ): Promise<SendOutcome> {
    this.#assertOpen();
    const encode = (data: unknown) => this.#codec.encodeResult(data, this.#payloadBytesMax);
    return await sendMessage({ engine: this.#lease.engine, job: await this.#placeOf(id), encode }, message);
  }

  /** Returns a job's stored steps in the order in which they started: what it has done, and what it waits for. */
  async getSteps(id: string): Promise<StepInfo[] | "gone"> {
    this.#assertOpen();
    const decode = (bytes: string) => this.#codec.decodeResult(bytes, this.#payloadBytesMax);
    return await readSteps(this.#lease.engine, await this.#placeOf(id), decode);
  }

  async #placeOf(id: string): Promise<JobPlace> {
    return { id: await this.#idOf(id), queueName: this.name };
  }

  /** Makes a scheduled job ready to run now. For a job with steps, ends its sleeps and backoffs, but not its waits. */
  async promote(id: string): Promise<"ok" | "gone" | "not_scheduled"> {
    this.#assertOpen();
    return await promoteJob(this.#lease.engine, await this.#placeOf(id));
  }

  /**
   * Requeues dead jobs in batches of 100, resets their retry counts and returns the number requeued. Stops at the
   * number that were dead when it started.
   */
  async retryDead(options: RetryDeadOptions = {}): Promise<number> {
    this.#assertOpen();
    return await this.#operator.retryDead(options);
  }

  /** Requeues the dead jobs that match a filter and returns the count. */
  async retryJobs(filter: JobFilter, options: RetryJobsOptions = {}): Promise<number> {
    this.#assertOpen();
    return await applyToJobs(this.#pageSource(), "retryJobs", filter, options);
  }

  /** Makes the scheduled jobs that match a filter ready and returns the count. */
  async promoteJobs(filter: JobFilter, options: BulkOptions = {}): Promise<number> {
    this.#assertOpen();
    return await applyToJobs(this.#pageSource(), "promoteJobs", filter, options);
  }

  /** Removes the jobs that match a filter and returns the count. `state` is required and cannot be `active`. */
  async removeJobs(filter: JobFilter, options: BulkOptions = {}): Promise<number> {
    this.#assertOpen();
    return await applyToJobs(this.#pageSource(), "removeJobs", filter, options);
  }

  /**
   * Reschedules a scheduled job to `delay` from now.
   *
   * @throws EchoMQError `invalid_option` for an invalid duration.
   */
  async changeDelay(id: string, delay: Duration): Promise<"ok" | "gone" | "not_scheduled"> {
    this.#assertOpen();
    return await delayJob(this.#lease.engine, await this.#placeOf(id), checkedDelayMs(delay, "delay"));
  }

  /**
   * Changes the priority of a waiting or scheduled job: 0 (highest) to 2097152.
   *
   * @throws EchoMQError `invalid_option` for an invalid priority.
   */
  async changePriority(
    id: string,
    priority: number,
    options?: PriorityOptions,
  ): Promise<"ok" | "gone" | "not_waiting"> {
    this.#assertOpen();
    assertWhole(priority, "priority", { min: 0, max: PRIORITY_MAX });
    return await this.#jobs.changePriority(this.name, await this.#idOf(id), priority, options);
  }

  /**
   * Removes pending jobs and returns the count. Set `lanes` or `schedule` to include those jobs. Other jobs, pauses and
   * limits are unaffected.
   */
  async drain(options: DrainOptions = {}): Promise<number> {
    this.#assertOpen();
    return await this.#operator.drain(options);
  }

  /**
   * Removes up to `limit` unlocked jobs that have been in a state longer than `olderThan`. Returns the count.
   *
   * @throws EchoMQError `unknown_state`, `invalid_option`, `invalid_lane`, before anything is removed.
   */
  async clean(options: CleanOptions): Promise<number> {
    this.#assertOpen();
    return await this.#operator.clean(options);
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
    this.#assertOpen();
    await this.#operator.obliterate(options);
    this.#adder.forgetName();
  }

  /**
   * Replaces a job's data in any state, if it matches its schema. A running handler keeps the old data.
   *
   * @throws EchoMQError `invalid_payload` or `payload_too_large`, and nothing is changed.
   */
  async updateData(id: string, data: unknown): Promise<"ok" | "gone"> {
    this.#assertOpen();
    const payload = arrayOf(await this.#codec.encode(data, this.#payloadBytesMax));
    const own = await this.#idOf(id);
    await this.#adder.assertValidUpdate(own, data);
    return unfenced(await this.#jobs.updateData(this.name, own, payload));
  }

  /**
   * Stores and publishes the job's progress, which can be any JSON value.
   *
   * @throws EchoMQError `invalid_payload` or `payload_too_large`, and nothing is changed.
   */
  async updateProgress(id: string, progress: unknown): Promise<"ok" | "gone"> {
    this.#assertOpen();
    const bytes = arrayOf(encodePayload(progress, this.#payloadBytesMax));
    return unfenced(await this.#jobs.updateProgress(this.name, await this.#idOf(id), bytes));
  }

  /**
   * Appends a log line, keeps the newest `keep` lines (1 to 1,000,000) and returns how many are kept. `keep` defaults
   * to the job's `keepLogs`, else 1000.
   *
   * @throws EchoMQError `invalid_option` for an invalid `keep`.
   */
  async log(id: string, line: string, keep?: number): Promise<number | "gone"> {
    this.#assertOpen();
    if (keep !== undefined) assertWhole(keep, "keep", { min: 1, max: KEEP_LOGS_MAX });
    const own = await this.#idOf(id);
    const kept = await this.#jobs.addLog(this.name, own, line, keep ?? (await this.#keepLogsOf(own)));
    return typeof kept === "number" ? kept : unfenced(kept);
  }

  /** Returns the job's log lines, oldest first. */
  async getLogs(id: string): Promise<string[] | "gone"> {
    this.#assertOpen();
    const lines = await this.#jobs.getLogs(this.name, await this.#idOf(id));
    return lines === "gone" ? lines : lines.map((line) => textOf(bytesFrom(line)));
  }

  /** Returns a job's log lines with their times and attempt numbers, oldest first. */
  async getLogEntries(id: string): Promise<LogEntry[] | "gone"> {
    this.#assertOpen();
    return await readLogEntries(this.#lease.engine, this.name, await this.#idOf(id));
  }

  /**
   * Waits for a job to finish and returns its handler's result. See {@link Job.result}.
   *
   * @throws EchoMQError `invalid_id`, `invalid_option`, `job_failed`, `job_removed`, `result_timeout`,
   *   `result_too_large`, `overloaded`, `closed`.
   */
  async result<Result = unknown>(id: string, options?: ResultOptions): Promise<Result> {
    this.#assertOpen();
    return (await this.#results.result(id, options)) as Result;
  }

  /**
   * Adds a job and returns its result, which is kept for `opts.keepResult` (default one minute). For a duplicate, waits
   * for the existing job. A timeout does not cancel the job.
   *
   * @param options.timeout how long to wait, default one minute; {@link JobOptions} go in `opts`.
   * @throws EchoMQError what `add` and {@link QueueCore.result} throw; `details.id` names the job.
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
    this.#assertOpen();
    return await this.#results.addAndWait((opts) => this.add(name, data, opts), options);
  }

  /**
   * Sets global `concurrency`, the `rate` limit and rate limits per job name (`names`), and for tenants the defaults of
   * all `lanes`, a backlog cap (`maxWaiting`) and `fairness`. They apply from the next claim or add. Omitted limits are
   * unchanged; `null` removes one. A limited job keeps its position and uses no attempt.
   *
   * @throws EchoMQError `invalid_limit`, `invalid_rate`, `invalid_lane`, `unknown_option`, `invalid_option`, `full`.
   * @example
   * await queue.setLimits({ concurrency: 10, rate: { max: 100, duration: "1s" } });
   */
  async setLimits(change: LimitsChange): Promise<void> {
    this.#assertOpen();
    await setQueueLimits(this.#limitsPlace, change);
    if (change.lanes || change.maxWaiting || change.fairness) {
      await warnOfOlderWorkers(this.#lease.engine, new QueueKeys(this.name), this.#logger);
    }
  }

  /** Returns the queue's current limits. Use `lane(name)` for lane limits. */
  async limits(): Promise<QueueLimits> {
    this.#assertOpen();
    return await readQueueLimits(this.#limitsPlace);
  }

  /**
   * Sets the retention of completed jobs, used when the job, `defaultJobOptions` and the worker set none. `null` clears
   * it, so none are kept. Excess jobs are deleted ten per completion, or by `clean`. `age` applies only to future
   * completions.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`, `shared_mode`.
   * @example
   * await queue.setRetention({ removeOnComplete: { count: 1000, age: "1d" } });
   */
  async setRetention(change: RetentionChange): Promise<void> {
    this.#assertOpen();
    await setQueueRetention(this.#limitsPlace, change);
    warnOfBareAge(change, this.#logger);
  }

  /**
   * Stores events in the bounded `events` stream, which you can read with `EventStream` or `StreamConsumer`. `null`
   * stops storing; existing events stay until trimmed.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`, `shared_mode`.
   * @example
   * await queue.keepEvents({ maxBytes: 10_000_000, maxAge: "7d" });
   */
  async keepEvents(keeping: EventKeeping | null): Promise<void> {
    this.#assertOpen();
    await setEventKeeping(this.#limitsPlace, keeping);
  }

  /** Returns the event retention limits, or `undefined` if events are not stored. */
  async keptEvents(): Promise<EventKeeping | undefined> {
    this.#assertOpen();
    return await readEventKeeping(this.#limitsPlace);
  }

  /**
   * Sets the order within each priority for all producers and workers: `id` (the default), `fifo` (arrival at the
   * server) or `lifo` (newest first). With the last two, retried and reprioritised jobs go to the back. Jobs that
   * already wait keep their order.
   *
   * @throws EchoMQError `invalid_option`, `shared_mode`, `unsupported`.
   */
  async setOrder(order: QueueOrder): Promise<void> {
    this.#assertOpen();
    await setQueueOrder(this.#limitsPlace, order);
  }

  /** Returns the order within each priority; see {@link setOrder}. */
  async order(): Promise<QueueOrder> {
    this.#assertOpen();
    return await readQueueOrder(this.#limitsPlace);
  }

  /** Returns the queue's retention setting; see {@link setRetention}. */
  async retention(): Promise<QueueRetention> {
    this.#assertOpen();
    return await readQueueRetention(this.#limitsPlace);
  }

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
    this.#assertOpen();
    return await this.#schedulers.upsert(id, repeat, template);
  }

  /** Returns a scheduler, or `undefined` if it does not exist. */
  async getJobScheduler(id: string): Promise<JobScheduler | undefined> {
    this.#assertOpen();
    return await this.#schedulers.get(id);
  }

  /**
   * Returns a page of schedulers by next occurrence, ended ones last. One that fires while you page may appear twice.
   *
   * @throws EchoMQError `invalid_option` for a limit out of range or an invalid cursor.
   */
  async getJobSchedulers(options: SchedulerPageOptions = {}): Promise<SchedulerPage> {
    this.#assertOpen();
    return await this.#schedulers.list(options);
  }

  /** Removes a scheduler, but not its jobs. Returns whether it existed. */
  async removeJobScheduler(id: string): Promise<boolean> {
    this.#assertOpen();
    return await this.#schedulers.removeJobScheduler(id);
  }

  /** Creates a scheduler's job now. Respects `overlap`; does not affect `limit` or the next occurrence. */
  async runJobScheduler(id: string): Promise<RunNowResult> {
    this.#assertOpen();
    return await this.#schedulers.runJobScheduler(id);
  }

  /** Returns up to `count` (1 to 1000, default 10) upcoming occurrences; none for an ended or missing scheduler. */
  async previewJobScheduler(id: string, count?: number): Promise<Date[]> {
    this.#assertOpen();
    return await this.#schedulers.previewJobScheduler(id, count);
  }

  /** Skips the next occurrence and returns its time, or `undefined` if there is none. */
  async skipJobScheduler(id: string): Promise<Date | undefined> {
    this.#assertOpen();
    return await this.#schedulers.skipJobScheduler(id);
  }

  /** Stops a scheduler from adding jobs until you resume it, even if it is upserted. Returns whether it exists. */
  async pauseJobScheduler(id: string): Promise<boolean> {
    this.#assertOpen();
    return await this.#schedulers.pauseJobScheduler(id);
  }

  /** Resumes a scheduler, without the occurrences that passed during the pause. Returns whether it exists. */
  async resumeJobScheduler(id: string): Promise<boolean> {
    this.#assertOpen();
    return await this.#schedulers.resumeJobScheduler(id);
  }

  /**
   * Pauses the queue on all workers until you resume it. Running jobs finish. After this resolves, each worker starts
   * at most `concurrency` jobs that it had already claimed.
   */
  async pause(): Promise<void> {
    this.#assertOpen();
    await this.#operator.pause();
  }

  /** Resumes the queue. */
  async resume(): Promise<void> {
    this.#assertOpen();
    await this.#jobs.resume(this.name);
  }

  /** Returns whether any client has paused the queue. */
  async isPaused(): Promise<boolean> {
    this.#assertOpen();
    return await this.#jobs.isPaused(this.name);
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
    this.#assertOpen();
    return await inspectQueue(this.#lease.engine, this.name, inspectOptions(options));
  }

  /**
   * Returns a handle to configure and inspect a lane, without contacting the server.
   *
   * @throws EchoMQError `invalid_lane` for an invalid name.
   */
  lane(name: string): Lane {
    assertLane(name);
    const { engine } = this.#lease;
    return new Lane(name, {
      engine,
      logger: this.#logger,
      lanes: this.#lanes,
      queue: this.name,
      assertOpen: () => this.#assertOpen(),
    });
  }

  /**
   * Returns a page of lanes with jobs or settings, runnable lanes first in serving order. Pages may be short or empty:
   * continue until there is no cursor.
   *
   * @throws EchoMQError `invalid_option` for a limit out of range or an invalid cursor.
   */
  async lanes(options: LanePageOptions = {}): Promise<LanePage> {
    this.#assertOpen();
    const { engine } = this.#lease;
    return await readLanePage({ engine, lanes: this.#lanes, queue: this.name }, options);
  }

  /**
   * Returns the lanes with the most waiting jobs, the oldest next job or the most active jobs, and what holds each
   * back. Above 1000 lanes, the first call builds an index, and later ones have a fixed cost.
   *
   * @throws EchoMQError `invalid_option`, `unknown_option`.
   */
  async topLanes(options: TopLanesOptions = {}): Promise<LaneStatus[]> {
    this.#assertOpen();
    return await readTopLanes(this.#lease.engine, this.name, options);
  }

  /**
   * Returns how many jobs workers could start now, for autoscaling. Jobs that a pause, limit or back-off holds back are
   * not counted. Lanes beyond the next 500 are estimated from those, at up to one job each.
   */
  async getRunnableCount(): Promise<number> {
    this.#assertOpen();
    return await countRunnable(this.#lease.engine, this.name);
  }

  /** Resolves when the connection is ready. Rejects if it fails permanently. */
  waitUntilReady(): Promise<void> {
    return this.#lease.engine.ready();
  }

  /**
   * Adds an event listener. Its errors are logged.
   *
   * @throws EchoMQError `unknown_option` for an unknown event, `invalid_option` for an invalid listener.
   */
  on<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#reporter.events.on(name, listener);
    return this;
  }

  /** Like {@link QueueCore.on}, but the listener runs only once. */
  once<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#reporter.events.once(name, listener);
    return this;
  }

  /** Removes a listener, if it is registered. */
  off<Name extends keyof LocalQueueEvents>(name: Name, listener: (...args: LocalQueueEvents[Name]) => unknown): this {
    this.#reporter.events.off(name, listener);
    return this;
  }

  /**
   * Rejects new calls, waits for adds in flight and releases the connection. Finishes within about two seconds of the
   * timeout, even during an outage.
   *
   * @param options.timeout how long to wait for adds, default 5 s.
   * @throws EchoMQError `unknown_option` or `invalid_option`; the queue stays open.
   */
  close(options: { readonly timeout?: Duration } = {}): Promise<void> {
    assertKnownOptions(options, { owner: "close", known: ["timeout"] });
    const timeoutMs = durationMs(options.timeout ?? CLOSE_TIMEOUT_MS_DEFAULT, "timeout");
    this.#closing ??= this.#close(timeoutMs);
    return this.#closing;
  }

  /** Calls `close` at the end of an `await using` scope. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(timeoutMs: number): Promise<void> {
    await within(this.#lease.engine.ports.clock, this.#adder.drained(), timeoutMs);
    this.#results.close();
    await this.#adder.release();
    try {
      await this.#lease.release();
    } finally {
      this.#reporter.events.emit("closed");
    }
  }

  #pageSource(): ScanSource {
    const { name: queue } = this;
    return {
      engine: this.#lease.engine,
      jobs: this.#jobs,
      queue,
      actions: this,
      codec: this.#codec,
      payloadBytesMax: this.#payloadBytesMax,
    };
  }

  /** Resolves an ID or custom `jobId` to an ID. */
  #idOf(id: string): string | Promise<string> {
    return findId(this.#jobs, this.name, id);
  }

  async #keepLogsOf(id: string): Promise<number> {
    const opts = await this.#lease.engine.command(["HGET", new QueueKeys(this.name).row(id), "opts"]);
    return readOverrides(typeof opts === "string" ? textOf(opts) : "").keepLogs ?? KEEP_LOGS_DEFAULT;
  }

  get #limitsPlace(): LimitsPlace {
    return { engine: this.#lease.engine, jobs: this.#jobs, lanes: this.#lanes, queue: this.name };
  }

  #assertOpen(): void {
    if (this.#closing !== undefined) throw this.#closedError();
  }

  #closedError(): EchoMQError {
    return new EchoMQError("closed", `The queue ${this.name} was closed: create a new one`);
  }
}

/** Narrows the reply of a command sent without a fencing token, which cannot be stale. */
function unfenced<CommandReply extends string>(reply: CommandReply): Exclude<CommandReply, "stale"> {
  if (reply !== "stale") return reply as Exclude<CommandReply, "stale">;
  throw new EchoMQError("internal", "The server reported a stale token, but no token was sent");
}
