/**
 * Frees the lane slots of a run of finished jobs, with a few commands for all lanes that have no limit.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import type { Features } from "../claim/features.ts";
import { isThrottled } from "../rate-limit/limit.ts";
import { dropInheritedLimits } from "./inherited-limit.ts";
import { laneKey } from "./lane.ts";
import { joinRingTogether } from "./ring.ts";

/** The writes that free the slots. */
export interface Releases {
  /** Lanes without other active jobs. */
  readonly idle: Bytes[];
  /** The other lanes, alternating with their new active counts. */
  readonly counts: (Bytes | number)[];
  /** Lanes that drop below their limit and rejoin the ring. */
  readonly reopened: Bytes[];
  /** Lanes that drop below a limit which may be an inherited one. */
  readonly unfilled: Bytes[];
}

/** Plans the release of one slot for each of `groups`, and type-checks their keys before the first write. @cold */
export function planReleases(s: Server, base: Bytes, features: Features, groups: Bytes[]): Releases {
  const call = s.call;
  const lanes: Bytes[] = [];
  const finished: Record<string, number> = {};
  for (const group of groups) {
    const key = `s:${group}`;
    const count = finished[key];
    if (count === undefined) lanes[lanes.length] = group;
    finished[key] = count === undefined ? 1 : count + 1;
  }
  const actives = call("HMGET", `${base}gactive`, ...lanes);
  const limits = call("HMGET", `${base}glimit`, ...lanes);
  const plan: Releases = { idle: [], counts: [], reopened: [], unfilled: [] };
  const stop = lanes.length;
  for (let i = 0; i < stop; i += 1) {
    const lane = lanes[i];
    const active = actives[i];
    const limit = limits[i];
    const before = active === false ? 0 : s.num(active);
    const after = before - finished[`s:${lane}`];
    if (after <= 0) plan.idle[plan.idle.length] = lane;
    else {
      plan.counts[plan.counts.length] = lane;
      plan.counts[plan.counts.length] = after;
    }
    const wasFull = limit !== false && before >= s.num(limit) && after < s.num(limit);
    if (wasFull && features.hasTenancy) plan.unfilled[plan.unfilled.length] = lane;
    if (wasFull && call("ZCARD", laneKey(base, lane)) > 0) {
      const isCooling = features.hasCooldowns && isThrottled(s, base, lane);
      if (!isCooling && call("SISMEMBER", `${base}paused`, lane) === 0) plan.reopened[plan.reopened.length] = lane;
    }
  }
  return plan;
}

/** Applies a plan from {@link planReleases}. The lanes must not have changed since. @cold */
export function releaseLanes(s: Server, base: Bytes, features: Features, plan: Releases): void {
  if (plan.idle.length > 0) s.call("HDEL", `${base}gactive`, ...plan.idle);
  if (plan.counts.length > 0) s.call("HSET", `${base}gactive`, ...plan.counts);
  if (plan.unfilled.length > 0) dropInheritedLimits(s, base, plan.unfilled);
  if (plan.reopened.length > 0) features.lanes = joinRingTogether(s, base, plan.reopened);
}
