/**
 * Manages the ordered lane that runs a scheduler's occurrences one at a time.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { listExclusive, typeCheckImplicitLanes } from "../../store/lanes/implicit-lanes.ts";
import { readLanes, setLimit } from "../../store/lanes/lane.ts";
import { hasHoldEntries } from "../../store/lanes/lane-hold.ts";
import { typeCheckOrderedLanes, unmarkLaneOrdered } from "../../store/lanes/lane-settings.ts";
import { isInUse, isSchedulerLane } from "../deduplication/exclusive-lane.ts";

/** Whether a scheduler has an ordered lane. Type-checks for {@link freeLane}, so call before writing. */
export function mayFreeLane(s: Server, base: Bytes, overlap: Bytes | false, group: Bytes | false): boolean {
  if (overlap !== "queue" || group === false) return false;
  readLanes(s, base, [group], 1);
  typeCheckOrderedLanes(s, base);
  typeCheckImplicitLanes(s, base);
  hasHoldEntries(s, base, group);
  return true;
}

/** Removes the lane's limit and ordering. If the scheduler's own lane still has jobs, workers do so after the last. */
export function freeLane(s: Server, base: Bytes, group: Bytes): void {
  if (!isInUse(s, base, group)) {
    setLimit(s, base, group, 0);
    unmarkLaneOrdered(s, base, group);
  } else if (isSchedulerLane(group)) listExclusive(s, base, group, "", true);
}
