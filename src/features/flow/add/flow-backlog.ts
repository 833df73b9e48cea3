/**
 * Checks backlog caps before a flow that takes several calls is stored.
 *
 * A flow that was cut off in the middle would leave its parents waiting, so its later calls are never rejected.
 * Concurrent adds can therefore take a queue past its cap by the size of such a flow.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { textOf } from "../../../protocol/bytes.ts";
import { backlogFull } from "../../command/backlog-full.ts";
import { cappedLaneOf, isDuplicate, mayHaveCaps, readBacklogRoom } from "../../command/backlog-room.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { assertHistoriesFit } from "../../memory/history-backlog.ts";
import type { FlowItem } from "./flow-plan.ts";

/** Throws `backlog_full` if the history of a queue is full, or a job that has no children finds no room. */
export async function assertFlowFits(engine: Engine, items: readonly FlowItem[]): Promise<void> {
  const queues = items.map(({ queue }) => queue);
  await assertHistoriesFit(engine, queues);
  const childless = items.filter(({ children }) => children.length === 0);
  const leaves = Map.groupBy(childless, ({ queue }) => queue);
  await Promise.all([...leaves].map(([queue, jobs]) => assertFit(engine, new QueueKeys(queue), jobs)));
}

async function assertFit(engine: Engine, keys: QueueKeys, items: readonly FlowItem[]): Promise<void> {
  if (!(await mayHaveCaps(engine, keys))) return;
  const plans = items.map(({ draft }) => draft.plan);
  const duplicates = await Promise.all(plans.map((plan) => isDuplicate(engine, keys, plan, plan.id)));
  const lanes = plans.filter((_, at) => !duplicates[at]).map(cappedLaneOf);
  const room = await readBacklogRoom(engine, keys, lanes);
  for (const lane of lanes) {
    if (room.take(lane, 1) === 0) throw backlogFull(keys.queue, room.isQueueFull ? undefined : textOf(lane));
  }
}
