/**
 * Keeps bulk actions away from workflows in progress.
 */

import type { Engine } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { isValidId } from "../../../protocol/id.ts";
import { readIdPage } from "../../command/id-page.ts";
import { readEach, readFields } from "../../command/job-place.ts";
import type { CleanedState } from "../../command/operator-commands.ts";
import { readMarks } from "../../recovery/job-marks.ts";

const PAGE_JOBS = 1000;

/** Returns those of the scheduled jobs `ids` that are not suspended at a step. */
export async function withoutSuspended(engine: Engine, queueName: string, ids: readonly string[]): Promise<string[]> {
  const kept = await readEach(ids, async (id) => {
    const [steps, token] = await readFields(engine, { id, queueName }, "steps", "attempts");
    return steps !== undefined && steps === token ? [] : [id];
  });
  return kept.flat();
}

/** Returns those of the jobs `ids` in a state that a bulk removal may take: all but the workflows in progress. */
export async function withoutWorkflows(
  engine: Engine,
  queueName: string,
  state: CleanedState,
  ids: readonly string[],
): Promise<string[]> {
  if (state === "dead" || state === "completed") return [...ids];
  const marks = await readEach(ids, (id) => readMarks(engine, { id, queueName }));
  return ids.filter((_, at) => marks[at]?.hasSteps !== true);
}

/** Counts the workflows in progress in a set of waiting jobs, by reading all of it a page at a time. */
export async function countWorkflows(engine: Engine, queueName: string, key: Bytes): Promise<number> {
  const request = { key, limit: PAGE_JOBS, ascending: true };
  let [rank, count] = [0, 0];
  let cursor: string | undefined;
  do {
    const page = await readIdPage(engine, { ...request, cursor, rank });
    const ids = page.ids.filter((id) => isValidId(id));
    count += ids.length - (await withoutWorkflows(engine, queueName, "pending", ids)).length;
    rank += page.ids.length;
    cursor = page.cursor;
  } while (cursor !== undefined);
  return count;
}
