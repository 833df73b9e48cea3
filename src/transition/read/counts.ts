/**
 * `COUNTS`: returns an atomic snapshot of set sizes and counters.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkCounts } from "../check/read/counts.generated.ts";
import { UNINDEXED_MAX } from "../logic/lane/lane-index.ts";
import { countOf } from "../logic/row.ts";
import type { Server, TransitionReply } from "../server.ts";
import { laneKey, laneLimitsKey, metricsKey, pausedLanesKey, restKey, ringKey } from "../store/keys.ts";

/** Counts waiting jobs in lanes, on or off the ring. Returns -1 if there are too many lanes for one call. */
function countLanes(s: Server, base: Bytes): number {
  const call = s.call;
  const ring = ringKey(base);
  const paused = pausedLanesKey(base);
  const limits = laneLimitsKey(base);
  const rest = restKey(base);
  const names = call("LLEN", ring) + call("SCARD", paused) + call("HLEN", limits) + call("ZCARD", rest);
  if (names > UNINDEXED_MAX) return -1;
  const seen: Record<string, boolean> = {};
  let waiting = 0;
  for (const some of [
    call("LRANGE", ring, 0, -1),
    call("SMEMBERS", paused),
    call("HKEYS", limits),
    call("ZRANGE", rest, 0, -1),
  ]) {
    for (const group of some) {
      const lane = laneKey(base, group);
      if (seen[lane] !== true) {
        seen[lane] = true;
        waiting += call("ZCARD", lane);
      }
    }
  }
  return waiting;
}

/** Keys: base, pending, further sets. Arguments: counters. Returns one number each, in this order. */
export function counts(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkCounts(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const out: number[] = [];
  const sets = keys.length;
  for (let i = 1; i < sets; i += 1) out[out.length] = s.call("ZCARD", keys[i]);
  for (const counter of args) {
    if (counter === "lanes") out[out.length] = countLanes(s, keys[0]);
    else out[out.length] = countOf(s, s.call("HGET", metricsKey(keys[0], counter), "count"));
  }
  return out;
}
