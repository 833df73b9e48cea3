/** Checks the two settings of a lane that every command can read. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { activeCountsKey, laneLimitsKey, pausedLanesKey } from "../../store/keys.ts";

/** Whether a lane is unpaused and under its concurrency limit. Commands without a base key can check no more. */
export function isUnderLimit(s: Server, base: Bytes, group: Bytes): boolean {
  const call = s.call;
  if (call("SISMEMBER", pausedLanesKey(base), group) === 1) return false;
  const limit = call("HGET", laneLimitsKey(base), group);
  if (limit === false) return true;
  const active = call("HGET", activeCountsKey(base), group);
  return (active === false ? 0 : s.num(active)) < s.num(limit);
}
