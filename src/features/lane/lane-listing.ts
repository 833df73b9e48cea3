/** The page of lanes that the dashboard and `echomq lanes` show. */

import type { Engine } from "../../core/engine/engine.ts";
import type { LanePage, LanePageOptions } from "./lane-page.ts";
import { type LaneStatus, readLaneStatuses } from "./lane-status.ts";
import { readTopLanes } from "./top-lanes.ts";

/** The orders of a listing. Only `turn`, which starts with the lanes that are served next, has further pages. */
export const LANE_ORDERS = ["depth", "age", "active", "turn"] as const;

export interface LaneListingOptions {
  readonly sort: (typeof LANE_ORDERS)[number];
  readonly limit: number;
  readonly cursor: string | undefined;
  /** Maximum library pages to read, which can be empty. */
  readonly readsMax: number;
}

export interface LaneListing {
  readonly lanes: LaneStatus[];
  /** The next page in the order `turn`. */
  readonly cursor: string | undefined;
  /** Whether a sorted listing may leave out lanes. */
  readonly isTruncated: boolean;
}

/** Lists the first lanes in an order. Lanes that have nothing to sort by, such as idle ones, fill the page. */
export async function listLanes(
  engine: Engine,
  queue: { readonly name: string; lanes(options: LanePageOptions): Promise<LanePage> },
  { sort, limit, cursor: from, readsMax }: LaneListingOptions,
): Promise<LaneListing> {
  const top = sort === "turn" ? [] : await readTopLanes(engine, queue.name, { by: sort, limit });
  const names = new Set(top.map(({ lane }) => lane));
  let cursor = sort === "turn" ? from : undefined;
  let hasMore = true;
  for (let reads = 0; hasMore && names.size < limit && reads < readsMax; reads++) {
    const page = await queue.lanes({ cursor, limit: sort === "turn" ? limit - names.size : limit });
    for (const { lane } of page.lanes) names.add(lane);
    cursor = page.cursor;
    hasMore = cursor !== undefined;
  }
  // A library page can exceed its limit, and its cursor lies behind all of it.
  const others = [...names].slice(top.length, sort === "turn" ? undefined : limit);
  const lanes = [...top, ...(await readLaneStatuses(engine, queue.name, others))];
  if (sort === "turn") return { lanes, cursor, isTruncated: false };
  return { lanes, cursor: undefined, isTruncated: hasMore || names.size > limit };
}
