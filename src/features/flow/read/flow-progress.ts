/**
 * Counts a job's children by outcome, in constant time.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import { childrenKey, failedKey, processedKey, unsuccessfulKey } from "../../../transition/store/keys.ts";
import { numberReply } from "../../command/command-reply.ts";
import { QueueKeys } from "../../command/queue-keys.ts";
import { readUncompletedChildren } from "./child-pages.ts";
import { openChildren } from "./flow-children.ts";

/** Child counts. They are not read atomically and may lag slightly. */
export interface FlowProgress {
  readonly total: number;
  /** Completed children. */
  readonly done: number;
  /** Dead or removed children. */
  readonly failed: number;
  /** Unfinished children. */
  readonly pending: number;
}

/** Counts a job's children by outcome; `undefined` if the job does not exist. */
export async function readProgress(engine: Engine, queue: string, id: string): Promise<FlowProgress | undefined> {
  const row = new QueueKeys(queue).row(id);
  const [exists, total, open, done, failed] = await Promise.all([
    engine.command(["EXISTS", row]).then(numberReply),
    engine.command(["HLEN", childrenKey(row)]).then(numberReply),
    openChildren(engine, queue, id),
    engine.command(["HLEN", processedKey(row)]).then(numberReply),
    // Children that failed their parent are still counted as open.
    engine.command(["HLEN", failedKey(row)]).then(numberReply),
  ]);
  if (exists === 0) return undefined;
  const pending = Math.max(0, open - failed);
  return { total, done, failed: Math.max(0, total - done - pending), pending };
}

/** Whether all jobs in a callback's batch succeeded. Keyed children that the callback itself added do not count. */
export async function isBatchDone(engine: Engine, queue: string, id: string): Promise<boolean> {
  const row = new QueueKeys(queue).row(id);
  const [open, ...failures] = await Promise.all([
    openChildren(engine, queue, id),
    engine.command(["HLEN", failedKey(row)]).then(numberReply),
    engine.command(["HLEN", unsuccessfulKey(row)]).then(numberReply),
  ]);
  if (open === 0 && failures.every((count) => count === 0)) return true;
  const others = await readUncompletedChildren(engine, { id, queueName: queue });
  return others.every(({ key }) => key !== undefined);
}
