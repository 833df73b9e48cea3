/**
 * Finds the jobs that a crashed producer abandoned, so that a storm can distinguish them from lost jobs.
 */

import type { Engine } from "../../../src/core/engine/engine.ts";
import { readChildStates } from "../../../src/features/flow/read/flow-children.ts";

/** What is known of the jobs of a storm. */
export interface StormJobs {
  /** The ids of jobs that ran. */
  readonly ranAs: ReadonlySet<string>;
  /** Whether the job of this name was to be added by a handler. */
  readonly isAdded: (name: string) => boolean;
}

/**
 * Returns the IDs of jobs that wait, directly or not, for a job that was never stored because its producer died midway.
 */
export async function abandonedJobs(
  engine: Engine,
  queues: readonly string[],
  { ranAs, isAdded }: StormJobs,
): Promise<ReadonlySet<string>> {
  const abandoned = new Set<string>();
  const isAbandoned = async (queue: string, id: string): Promise<boolean> => {
    const row = (await engine.command(["HMGET", `emq:{${queue}}:job:${id}`, "state", "name"])) as unknown[];
    const [state, name] = row;
    if (state === null) return !ranAs.has(id);
    if (state !== "awaiting_children" || !isAdded(String(name))) return false;
    const open = (await readChildStates(engine, queue, id)).filter((child) => child.state === "open");
    const below = await Promise.all(open.map((child) => isAbandoned(child.queueName, child.id)));
    if (below.includes(true)) abandoned.add(id);
    return below.includes(true);
  };
  for (const queue of queues) {
    const waiting = (await engine.command(["ZRANGE", `emq:{${queue}}:awaiting`, "0", "-1"])) as string[];
    for (const id of waiting) await isAbandoned(queue, id);
  }
  return abandoned;
}
