/** Reads since when a pending job has been ready to run. */

import type { Engine } from "../../core/engine/engine.ts";
import { idTime, isValidId } from "../../protocol/id.ts";
import { listOf } from "./command-reply.ts";
import type { QueueKeys } from "./queue-keys.ts";

/** Timestamps of a pending job, in Unix ms. */
export interface ReadyTime {
  readonly addedAt: number;
  /**
   * The end of its last delay or wait for children, otherwise `addedAt`. In an ordered lane it can be in the future.
   */
  readonly readyAt: number;
}

/** Returns `undefined` for an ID that holds no time. */
export async function readReadyTime(engine: Engine, keys: QueueKeys, id: string): Promise<ReadyTime | undefined> {
  if (!isValidId(id)) return undefined;
  const addedAt = idTime(id).getTime();
  const times = listOf(await engine.command(["HMGET", keys.row(id), "ready_at", "due"])).map(Number);
  return { addedAt, readyAt: Math.max(addedAt, ...times.filter(Number.isSafeInteger)) };
}
