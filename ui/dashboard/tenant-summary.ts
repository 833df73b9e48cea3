/** Words for a tenant, and for the counts of its jobs. */

import type { Input, Output } from "./api.ts";
import { number } from "./format.ts";

export type Tenant = Input<"tenant">;
export type Summary = Output<"tenant">;
export type Group = keyof Summary["rows"][number]["counts"];

/** The jobs of a group in all queues, with a plus if there may be more. `open` is every group but the finished jobs. */
export function totalOf({ rows, uncountedQueues }: Summary, group: Group | "open"): string {
  const groups = group === "open" ? (["waiting", "running", "stuck"] as const) : [group];
  const total = rows.flatMap(({ counts }) => groups.map((each) => counts[each])).reduce((sum, each) => sum + each, 0);
  return number(total) + (uncountedQueues > 0 || rows.some(({ isPartial }) => isPartial) ? "+" : "");
}

export function tenantText({ lane, tag }: Tenant): string {
  return [tag && `the tag “${tag}”`, lane && `the lane “${lane}”`].filter(Boolean).join(" in ");
}
