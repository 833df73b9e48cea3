/** Ends a program's holds without changing its dead jobs, so that its other jobs can finish and be judged. */

import type * as Api from "../../../src/index.ts";

/** Earlier releases hold no lane, and lack the method. */
export async function openHeldLanes(queue: Api.Queue): Promise<void> {
  if (!("getHeldLaneCount" in queue) || (await queue.getHeldLaneCount()) === 0) return;
  await queue.setLimits({ lanes: { onDead: "continue" } });
}
