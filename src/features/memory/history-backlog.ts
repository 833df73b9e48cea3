/** Whether the backlog of a queue's history refuses new jobs, for callers that must know before they send any. */

import type { Engine } from "../../core/engine/engine.ts";
import { BACKLOG_MEMORY_PERCENT } from "../../protocol/shared-values.ts";
import { pastBehindKey } from "../../transition/store/keys.ts";
import type { QueueKeys } from "../command/queue-keys.ts";
import { readServerMemory, usedShare } from "./server-memory.ts";

/** Decides as the server does for an add (docs/protocol/snapshots.md), with commands that every producer may send. */
export async function isHistoryFull(engine: Engine, { base, queue }: QueueKeys): Promise<boolean> {
  const lag = await engine.command(["HGET", pastBehindKey(base), "lag"]);
  if (lag !== "late") return lag === "full";
  return usedShare(await readServerMemory(engine, queue)) * 100 >= BACKLOG_MEMORY_PERCENT;
}
