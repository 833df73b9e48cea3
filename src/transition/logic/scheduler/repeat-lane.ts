/**
 * Manages the ordered lane that runs a scheduler's occurrences one at a time.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { laneKey, readLanes, setLimit } from "../lane/lane.ts";

/** Whether a scheduler's lane is empty and has settings. Type-checks for {@link freeLane}, so call before writing. */
export function mayFreeLane(s: Server, base: Bytes, overlap: Bytes | false, group: Bytes | false): boolean {
  const call = s.call;
  if (overlap !== "queue" || group === false) return false;
  readLanes(s, base, [group], 1);
  call("SCARD", `${base}gordered`);
  return call("ZCARD", laneKey(base, group)) === 0 && call("HEXISTS", `${base}gactive`, group) === 0;
}

/** Removes the lane's limit and ordering. */
export function freeLane(s: Server, base: Bytes, group: Bytes): void {
  setLimit(s, base, group, 0);
  s.call("SREM", `${base}gordered`, group);
}
