/** Whether the backlog of a queue's history refuses new jobs, for callers that must know before they send any. */

import type { Engine } from "../../core/engine/engine.ts";
import { BACKLOG_MEMORY_PERCENT } from "../../protocol/shared-values.ts";
import { pastBehindKey } from "../../transition/store/keys.ts";
import { historyFull } from "../command/backlog-full.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readServerMemory, usedShare } from "./server-memory.ts";

/** Decides as the server does for an add (docs/protocol/snapshots.md), with commands that every producer may send. */
export async function isHistoryFull(engine: Engine, { base, queue }: QueueKeys): Promise<boolean> {
  const lag = await engine.command(["HGET", pastBehindKey(base), "lag"]);
  if (lag !== "late") return lag === "full";
  return usedShare(await readServerMemory(engine, queue)) * 100 >= BACKLOG_MEMORY_PERCENT;
}

/** Throws `backlog_full` if the history of any of these queues is full. They may repeat. */
export async function assertHistoriesFit(engine: Engine, names: readonly string[]): Promise<void> {
  const queues = [...new Set(names)];
  const areFull = await Promise.all(queues.map((queue) => isHistoryFull(engine, new QueueKeys(queue))));
  const full = queues[areFull.indexOf(true)];
  if (full !== undefined) throw historyFull(full);
}
