/** Finds a tenant's jobs, past jobs and schedulers in one queue, including those whose data only implies it. */

import { textOf } from "../../protocol/bytes.ts";
import { tagIndexKey } from "../../transition/store/keys.ts";
import { LISTED_STATES } from "../command/state-names.ts";
import type { RowErasure } from "../history/history-erasure.ts";
import { type PastJob, storedJobOf } from "../history/past-job.ts";
import type { QueueContext } from "../queue/queue-context.ts";
import { readSchedulerPage } from "../scheduler/stored-schedulers.ts";
import { BulkScan, type MatchPages } from "../search/bulk-scan.ts";
import { ImpliedMatches } from "../search/implied-matches.ts";
import type { Selector } from "../search/job-selector.ts";
import type { JobSummary } from "../search/job-summary.ts";
import { type Match, MatchSelector } from "../search/plain-jobs.ts";
import { hasJobInUserLane } from "../search/user-lanes.ts";
import type { TenantFilter } from "./tenant.ts";

const SCHEDULERS_PER_PAGE = 1000;

/** One of a tenant's filters, in one queue. */
export class TenantSearch {
  readonly source: QueueContext;
  readonly filter: TenantFilter;
  readonly #implied: ImpliedMatches;

  private constructor(source: QueueContext, filter: TenantFilter, implied: ImpliedMatches) {
    this.source = source;
    this.filter = filter;
    this.#implied = implied;
  }

  /**
   * Without the definition, the workers say whether the queue derives lanes or tags. If none is listed, any queue that
   * has some is assumed to.
   */
  static async open(source: QueueContext, filter: TenantFilter): Promise<TenantSearch> {
    const possible = await ImpliedMatches.forAction(source, filter, { isThorough: true });
    if (source.definition !== undefined) return new TenantSearch(source, filter, possible);
    const known = await ImpliedMatches.forAction(source, filter);
    const reach = {
      derivesLanes: known.mayLackLane || (possible.mayLackLane && (await hasLanes(source))),
      derivesTags: known.mayLackTag || (possible.mayLackTag && (await hasTags(source))),
    };
    return new TenantSearch(source, filter, new ImpliedMatches(source, filter, reach));
  }

  /** Whether it has met a job whose data it could not test. */
  get hasUnchecked(): boolean {
    return this.#implied.uncheckedCount > 0;
  }

  forgetUnchecked(): void {
    this.#implied.uncheckedCount = 0;
  }

  /** Yields the jobs in memory, in any state. */
  jobs(): MatchPages {
    const { source, filter } = this;
    const selector = new MatchSelector(source, filter, { implied: this.#implied });
    // Only a thorough scan goes to the end of a long queue without its definition.
    const { mayLackLane: derivesLanes, mayLackTag: derivesTags } = this.#implied;
    const implied = new ImpliedMatches(source, filter, { derivesLanes, derivesTags, isThorough: true });
    const select: Selector<Match>["select"] = (ids, states) => selector.select(ids, states);
    return new BulkScan({ source, filter, implied, scanned: 0, select }).acrossStates(LISTED_STATES);
  }

  async isMatch(job: JobSummary): Promise<boolean> {
    return (await this.#implied.select([job])).length > 0;
  }

  endings(rows: RowErasure): AsyncGenerator<PastJob[]> {
    return rows.matches(this.filter, this.#implied);
  }

  /** Yields the IDs of the schedulers whose jobs match. */
  async *schedulers(): AsyncGenerator<string> {
    const { engine, queue } = this.source;
    let cursor: string | undefined;
    do {
      const page = await readSchedulerPage(engine, queue, { cursor, limit: SCHEDULERS_PER_PAGE });
      for (const { name, record } of page.stored)
        if (await this.#implied.test(storedJobOf(record, "template"))) yield textOf(name);
      ({ cursor } = page);
    } while (cursor !== undefined);
  }
}

async function hasTags({ engine, keys }: QueueContext): Promise<boolean> {
  return (await engine.command(["EXISTS", tagIndexKey(keys.base)])) !== 0;
}

/** A lane without jobs says nothing, because a pause across queues leaves one in each. */
function hasLanes({ engine, queue }: QueueContext): Promise<boolean> {
  return hasJobInUserLane({ engine, queue, takesLimited: false });
}
