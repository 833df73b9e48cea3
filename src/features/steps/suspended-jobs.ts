/**
 * Keeps bulk actions on scheduled jobs away from workflows in progress.
 */

import type { Engine } from "../../core/engine/engine.ts";
import { isValidId } from "../../protocol/id.ts";
import { readIdPage } from "../command/id-page.ts";
import { QueueKeys } from "../command/queue-keys.ts";
import { readEach, readFields } from "../flow/job-place.ts";

const PAGE_JOBS = 1000;

/** Returns those of the scheduled jobs `ids` that are not suspended at a step. */
export async function withoutSuspended(engine: Engine, queueName: string, ids: readonly string[]): Promise<string[]> {
  const kept = await readEach(ids, async (id) => {
    const [steps, token] = await readFields(engine, { id, queueName }, "steps", "attempts");
    return steps !== undefined && steps === token ? [] : [id];
  });
  return kept.flat();
}

/** Counts a queue's suspended jobs by reading its whole schedule, a page at a time. */
export async function countSuspended(engine: Engine, queueName: string): Promise<number> {
  const request = { key: new QueueKeys(queueName).schedule, limit: PAGE_JOBS, ascending: true };
  let [rank, count] = [0, 0];
  let cursor: string | undefined;
  do {
    const page = await readIdPage(engine, { ...request, cursor, rank });
    const ids = page.ids.filter((id) => isValidId(id));
    count += ids.length - (await withoutSuspended(engine, queueName, ids)).length;
    rank += page.ids.length;
    cursor = page.cursor;
  } while (cursor !== undefined);
  return count;
}
