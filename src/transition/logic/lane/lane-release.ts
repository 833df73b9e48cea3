/**
 * Frees the lane slots of a run of finished jobs.
 *
 * Usually a job is the only active one of its lane. The reads that type-check the lane then also decide what to write,
 * which saves five of its eleven commands.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { isResting } from "../rate-limit/limit.ts";
import { laneKey, releaseLane } from "./lane.ts";

/** The lane has other active jobs. */
const SHARED = 0;

/** The lane has no other active job, and its place on the ring does not change. */
const LAST = 1;

/** The job blocked its lane, which rejoins the ring. */
const BLOCKING = 2;

/** Type-checks the jobs' lanes and returns the plan for {@link releaseLanes}. Call before the first write. */
export function planReleases(s: Server, base: Bytes, groups: Bytes[]): number[] {
  const call = s.call;
  const plan: number[] = [SHARED];
  const seen: Record<string, boolean> = {};
  call("LLEN", `${base}ring`);
  const mayRest = call("ZCARD", `${base}rest`) > 0;
  const stop = groups.length;
  for (let i = 0; i < stop; i += 1) {
    const group = groups[i];
    const lane = laneKey(base, group);
    plan[i] = SHARED;
    if (seen[lane] !== true) {
      seen[lane] = true;
      const isPaused = call("SISMEMBER", `${base}paused`, group) === 1;
      const limit = call("HGET", `${base}glimit`, group);
      const active = call("HGET", `${base}gactive`, group);
      const isBlocked = call("ZCARD", lane) > 0 && limit !== false && s.num(limit) === 1 && !isPaused;
      if (active === "1") plan[i] = isBlocked && !(mayRest && isResting(s, base, group)) ? BLOCKING : LAST;
    }
  }
  return plan;
}

/** Applies a plan from {@link planReleases}. The lanes must not have changed since. */
export function releaseLanes(s: Server, base: Bytes, groups: Bytes[], plan: number[]): void {
  const stop = groups.length;
  for (let i = 0; i < stop; i += 1) {
    if (plan[i] === SHARED) releaseLane(s, base, groups[i]);
    else s.call("HDEL", `${base}gactive`, groups[i]);
    if (plan[i] === BLOCKING) s.call("RPUSH", `${base}ring`, groups[i]);
  }
}
