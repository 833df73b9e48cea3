/** Lists, pauses, cancels and erases one tenant's jobs in several open queues. No action is atomic. */

import { untilAborted } from "../../core/support/abort.ts";
import type { SignalLike } from "../../core/support/signal.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { badOption } from "../admin/list-key.ts";
import { readEach } from "../command/job-place.ts";
import { NamedQueues } from "../command/queue-names.ts";
import type { QueueCore } from "../queue/queue.ts";
import { CONTEXT } from "../queue/queue-context.ts";
import { BulkScan } from "../search/bulk-scan.ts";
import { cancelJobs } from "../search/cancel-jobs.ts";
import { IdSet } from "../search/id-set.ts";
import { ImpliedMatches } from "../search/implied-matches.ts";
import { checkFilter, type JobFilter } from "../search/job-filter.ts";
import { SummarySelector } from "../search/job-selector.ts";
import type { JobSummary } from "../search/job-summary.ts";
import { type SearchOptions, type SearchPage, withDetails } from "../search/search-jobs.ts";
import type { Erasure } from "./erasure-report.ts";
import { filtersOf, type Tenant, type TenantFilter, whileAllHalted, wholeLanesOf } from "./tenant.ts";
import { type EraseOptions, eraseTenant, type QueueList } from "./tenant-erasure.ts";
import { TenantSearch } from "./tenant-search.ts";

/** Narrows a tenant's jobs. */
export type TenantJobFilter = Omit<JobFilter, "tag" | "lane">;

/** A job and its queue. */
export interface TenantJob extends JobSummary {
  readonly queueName: string;
}

/** What a cancellation has done. */
export interface TenantCancellation {
  readonly cancelled: number;
  /** The jobs that go on, because an undo or a shield has added them. */
  readonly spared: number;
  /** The jobs that it has met and could not check without their queue's definition. The log says if there are more. */
  readonly unchecked: number;
}

const JOBS_PER_PAGE = 1000;

/** One tenant's jobs. The caller owns the queues. */
export class TenantJobs {
  readonly #queues: readonly QueueCore[];
  readonly #listQueues: QueueList;
  readonly #filters: readonly TenantFilter[];

  /**
   * @param listQueues returns `queues` and those that are new. An undo can add the first job of a queue.
   * @throws EchoMQError `invalid_option`, `invalid_lane`, `unknown_option`.
   */
  constructor(tenant: Tenant, queues: readonly QueueCore[], listQueues: QueueList = async () => queues) {
    this.#listQueues = listQueues;
    this.#filters = filtersOf(tenant);
    this.#queues = queues;
  }

  /** Like `searchJobs`, for one queue. It lists the lanes one after the other. */
  async page(queue: QueueCore, filter: TenantJobFilter = {}, options: SearchOptions = {}): Promise<SearchPage> {
    checkNarrowing(filter);
    const [, index, inner] = /^(\d+):(.+)?$/s.exec(options.cursor ?? "0:") ?? [];
    const at = Number(index);
    const own = this.#filters[at];
    if (own === undefined) throw badOption("cursor", options.cursor, "is not valid: pass the previous page's cursor");
    const page = await queue.searchJobs({ ...filter, ...own }, { ...options, cursor: inner });
    const next = at + 1 < this.#filters.length ? `${at + 1}:` : undefined;
    return { ...page, cursor: page.cursor === undefined ? next : `${at}:${page.cursor}` };
  }

  async *jobs(filter: TenantJobFilter = {}, signal?: SignalLike): AsyncGenerator<TenantJob, void> {
    checkNarrowing(filter);
    for (const queue of this.#queues) {
      const listed = new IdSet();
      for await (const page of untilAborted(this.#pages(queue, filter), signal)) {
        for (const job of page) {
          signal?.throwIfAborted();
          if (listed.add(job.id)) yield { ...job, queueName: queue.name };
        }
      }
    }
  }

  /** Yields the schedulers that add the tenant's jobs. */
  async *schedulers(): AsyncGenerator<{ readonly queueName: string; readonly id: string }, void> {
    for (const { source, filter } of this.#parts())
      for await (const id of (await TenantSearch.open(source, filter)).schedulers())
        yield { queueName: source.queue, id };
  }

  async pause(): Promise<void> {
    const lanes = this.#lanes("pause");
    // Otherwise `resume` would not find a queue that has never had a job.
    for (const queue of this.#queues) new NamedQueues(queue[CONTEXT].engine).note(queue.name);
    await readEach(lanes, (lane) => lane.pause());
  }

  async resume(): Promise<void> {
    await readEach(this.#lanes("resume"), (lane) => lane.resume());
  }

  /** Halts all queues first. Otherwise the end of a job in one could start its parent in the next. */
  async cancel(reason = "", signal?: SignalLike): Promise<TenantCancellation> {
    const parts = this.#parts();
    const total = { cancelled: 0, spared: 0, unchecked: 0 };
    await whileAllHalted(parts, async () => {
      // A parent that loses a child before its own turn would count as failed.
      for (const { source, filter } of parts) {
        const parents = { ...filter, state: "awaiting_children" } as const;
        const implied = await ImpliedMatches.forAction(source, parents);
        total.cancelled += (await cancelJobs(source, parents, { reason, signal, onSkip() {} }, { implied })).cancelled;
      }
      for (const { source, filter } of parts) {
        const implied = await ImpliedMatches.forAction(source, filter);
        const onSkip = () => void total.spared++;
        total.cancelled += (await cancelJobs(source, filter, { reason, signal, onSkip }, { implied })).cancelled;
        total.unchecked += implied.uncheckedCount;
        implied.warn(source.logger);
      }
    });
    return total;
  }

  async erase(options: EraseOptions = {}): Promise<Erasure> {
    return await eraseTenant(this.#listQueues, this.#filters, options);
  }

  /** Yields every page of the search, and then the jobs in memory whose data implies the tag, which it skips. */
  async *#pages(queue: QueueCore, filter: TenantJobFilter): AsyncGenerator<JobSummary[]> {
    let cursor: string | undefined;
    do {
      const page = await this.page(queue, filter, { cursor, limit: JOBS_PER_PAGE });
      yield page.jobs;
      ({ cursor } = page);
    } while (cursor !== undefined);
    const source = queue[CONTEXT];
    if (source.definition === undefined) return;
    for (const own of this.#filters) {
      const narrowed = { ...filter, ...own };
      const implied = await ImpliedMatches.forAction(source, narrowed, { isThorough: true });
      if (!implied.mayLackTag) continue;
      for await (const jobs of new BulkScan(new SummarySelector(source, narrowed, implied)).acrossStates(
        checkFilter(narrowed),
      ))
        yield await withDetails(
          source,
          jobs.filter(({ tags = [] }) => !tags.includes(own.tag ?? "")),
        );
    }
  }

  #parts() {
    return this.#queues.flatMap((queue) => this.#filters.map((filter) => ({ source: queue[CONTEXT], filter })));
  }

  #lanes(action: string) {
    const names = wholeLanesOf(this.#filters);
    if (names.length === 0)
      throw new EchoMQError(
        "invalid_option",
        `Only whole lanes can ${action}. Name the tenant by lane, without a tag.`,
      );
    return this.#queues.flatMap((queue) => names.map((name) => queue.lane(name)));
  }
}

/** The tenant's own tag or lane would silently replace one in the filter. */
function checkNarrowing(filter: TenantJobFilter): void {
  checkFilter(filter);
  for (const name of ["tag", "lane"])
    if (name in filter) throw badOption(name, Reflect.get(filter, name), "belongs in the tenant, not in the filter");
}
