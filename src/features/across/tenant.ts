/** Says whose jobs a call across queues means. A missing value throws, because it must never mean every tenant. */

import { assertKnownOptions, invalidOption } from "../../core/support/option-check.ts";
import type { BulkSource } from "../search/bulk-actions.ts";
import { whileHalted } from "../search/halt-matches.ts";
import { checkFilter } from "../search/job-filter.ts";
import { checkValues } from "../search/missing-values.ts";

/** A tag, or 1 to 100 lanes. With both, a job must have the tag and be in one of the lanes. */
export interface Tenant {
  readonly tag?: string;
  readonly lane?: string | readonly string[];
}

/** A tenant's tag, one of its lanes, or both. */
export interface TenantFilter {
  readonly tag?: string;
  readonly lane?: string;
}

const LANES_MAX = 100;

/**
 * Returns one filter for each lane, or one for the tag. Throws `invalid_option`, `invalid_lane` or `unknown_option`.
 */
export function filtersOf(tenant: Tenant): TenantFilter[] {
  const example = '{ tag: "user:7" } or { lane: "acme" }';
  if (typeof tenant !== "object" || tenant === null || !("tag" in tenant || "lane" in tenant))
    throw invalidOption("The tenant", `a tag or a lane, as in ${example}`, tenant);
  assertKnownOptions(tenant, { owner: "a tenant", known: ["tag", "lane"], example });
  const { lane, ...tag } = tenant;
  const filters = "lane" in tenant ? [...new Set([lane].flat())].map((each) => ({ ...tag, lane: each })) : [tag];
  if (filters.length === 0 || filters.length > LANES_MAX)
    throw invalidOption("lane", `a name or a list of 1 to ${LANES_MAX}`, lane);
  for (const filter of filters) {
    checkValues(filter);
    checkFilter(filter);
  }
  return filters;
}

/** The lanes of which every job is the tenant's. */
export function wholeLanesOf(filters: readonly TenantFilter[]): string[] {
  return filters.flatMap(({ tag, lane }) => (tag === undefined && lane !== undefined ? lane : []));
}

/** Runs `action` while none of the tenant's jobs can start in any of the queues. */
export function whileAllHalted<Result>(
  parts: readonly { readonly source: BulkSource; readonly filter: TenantFilter }[],
  action: () => Promise<Result>,
): Promise<Result> {
  const halt = (inner: typeof action, { source, filter }: (typeof parts)[number]) => {
    return () => whileHalted(source, filter, inner);
  };
  return parts.reduceRight(halt, action)();
}
