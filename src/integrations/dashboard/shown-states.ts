/** The lists of jobs that the dashboard shows: the protocol's states, and the jobs that wait for a retry. */

import { LISTED_STATES } from "../../features/command/state-names.ts";
import type { QueueCore } from "../../features/queue/queue.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import type { JobFilter } from "../../features/search/job-filter.ts";
import { type SearchPage, searchRetryIndex } from "../../features/search/search-jobs.ts";
import type { QueueSample } from "./sampler.ts";

/** A retrying job is also `scheduled` or `pending`. */
export const SHOWN_STATES = ["retrying", ...LISTED_STATES] as const;

export type ShownState = (typeof SHOWN_STATES)[number];

export type ShownFilter = Omit<JobFilter, "state"> & { readonly state?: ShownState };

export function shownCounts({ counts, trouble }: QueueSample): Record<ShownState, number> {
  return { ...counts, retrying: trouble.retryingCount };
}

/** Returns the library's form of a filter. */
export function jobFilterOf({ state, ...conditions }: ShownFilter): JobFilter {
  return state === "retrying" ? { ...conditions, retrying: true } : { ...conditions, ...(state && { state }) };
}

/**
 * Reads one page of the jobs in memory, which the counts and bulk actions also see. Unless `from` is given, finished
 * jobs are listed newest first, and others in queue order.
 */
export function searchShown(
  queue: QueueCore,
  filter: ShownFilter,
  options: {
    readonly limit: number;
    readonly cursor: string | undefined;
    readonly from?: "first" | "last" | undefined;
  },
): Promise<SearchPage> {
  const { state } = filter;
  if (state === "retrying" && filter.tag === undefined)
    return searchRetryIndex(queue[CONTEXT], jobFilterOf(filter), options);
  const { from = state === "dead" || state === "completed" ? "last" : "first" } = options;
  return queue.searchJobs(jobFilterOf(filter), { ...options, from, source: "memory" });
}
