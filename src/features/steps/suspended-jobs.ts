/**
 * Keeps bulk actions on scheduled jobs away from workflows in progress.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { readEach, readFields } from "../flow/job-place.ts";

/** Returns those of the scheduled jobs `ids` that are not suspended at a step. */
export async function withoutSuspended(engine: Engine, queueName: string, ids: readonly string[]): Promise<string[]> {
  const kept = await readEach(ids, async (id) => {
    const [steps, token] = await readFields(engine, { id, queueName }, "steps", "attempts");
    return steps !== undefined && steps === token ? [] : [id];
  });
  return kept.flat();
}
