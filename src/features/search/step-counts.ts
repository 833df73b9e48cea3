/** Counts a queue's unfinished workflows by the step that they are at. */

import type { Engine } from "../../core/engine/engine.ts";
import { PAGE_JOBS_MAX } from "../../core/support/defaults.ts";
import type { StepKind } from "../steps/journal/journal.ts";
import type { JobFilter } from "./job-filter.ts";
import { BYTES_PER_UNIT } from "./job-scan.ts";
import type { SearchOptions, SearchPage } from "./search-jobs.ts";
import { withCurrentSteps } from "./workflow-steps.ts";

/** The workflows of one job name at one step. A workflow that waits at several steps counts for each. */
export interface StepCount {
  readonly name: string;
  readonly step: string;
  readonly kind: StepKind;
  readonly count: number;
}

interface SearchedQueue {
  readonly name: string;
  searchJobs(filter: JobFilter, options: SearchOptions): Promise<SearchPage>;
}

const UNFINISHED: JobFilter = { state: ["scheduled", "awaiting_children", "active", "pending"] };

/** Returns the largest counts first. `isPartial` means that the search `budget` ended the scan. */
export async function countByStep(
  engine: Engine,
  queue: SearchedQueue,
  budget: number,
): Promise<{ counts: StepCount[]; isPartial: boolean }> {
  const counts = new Map<string, StepCount>();
  let left = budget;
  let cursor: string | undefined;
  do {
    const page = await queue.searchJobs(UNFINISHED, { cursor, limit: PAGE_JOBS_MAX, budget: left });
    const { jobs, bytes } = await withCurrentSteps({ engine, queue: queue.name }, page.jobs, left * BYTES_PER_UNIT);
    for (const { name, steps = [] } of jobs) {
      for (const { name: step, kind } of steps) {
        const key = JSON.stringify([name, step, kind]);
        counts.set(key, { name, step, kind, count: (counts.get(key)?.count ?? 0) + 1 });
      }
    }
    left -= page.scanned + Math.floor(bytes / BYTES_PER_UNIT);
    ({ cursor } = page);
  } while (cursor !== undefined && left > 0);
  const sorted = [...counts.values()].sort((a, b) => b.count - a.count);
  return { counts: sorted, isPartial: cursor !== undefined || left < 0 };
}
