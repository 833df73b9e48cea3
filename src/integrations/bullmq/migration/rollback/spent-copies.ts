/** Finds the copies whose originals BullMQ has since finished or removed. */

import { type Bytes, bytesOf } from "../../../../protocol/bytes.ts";
import { jobJsonOf } from "../../job-record.ts";
import { whole } from "../../queue-store.ts";
import { colonKeyedRuns } from "../colon-keys.ts";
import { copyPages } from "../partial-copy.ts";
import type { Observer } from "../survey.ts";
import { type BackendJob, backendJobPages } from "./backend-jobs.ts";
import type { BackendQueue } from "./backend-queue.ts";

/**
 * After an unfinished migration, names them and passes their EchoMQ IDs to `onSpent`. Moving them back would run them
 * again.
 */
export async function findSpentCopies(
  { source, store, marker }: BackendQueue,
  { onNote, onProgress }: Observer,
  onSpent?: (ids: Bytes[]) => Promise<void>,
): Promise<void> {
  // Without its counter, BullMQ has lost the whole queue, and the copies are all that is left.
  if (marker?.stage !== "copying" || !(await source.hasAny("id"))) return;
  const { sourceIds } = await colonKeyedRuns(source);
  for await (const page of copyPages(store)) {
    const checks = (await store.jobs(page)).map(async (job) => {
      const { id } = jobJsonOf(job, store.name);
      if (await source.hasAny(sourceIds.get(bytesOf(id)) ?? bytesOf(id))) return [];
      const reason = "BullMQ has finished or removed it since it was copied, so the copy is dropped";
      onNote?.({ queue: source.name, kind: "job", id, reason });
      return [job.id];
    });
    const ids = (await Promise.all(checks)).flat();
    await onSpent?.(ids);
    onProgress("checking", 0);
  }
}

/**
 * After a completed migration, reports and counts the unfinished ones. Call it only if the originals have changed.
 *
 * A worker that was never switched runs the originals, and `removeOnComplete` deletes them. But an operator may also
 * have deleted them as old data, and then the copies are all that is left. So these are reported, not dropped.
 */
export async function reportOrphanedCopies(
  { source, store, marker }: BackendQueue,
  { onProblem, onProgress }: Observer,
): Promise<number> {
  if (marker === undefined || marker.stage === "copying" || !(await source.hasAny("id"))) return 0;
  const { sourceIds } = await colonKeyedRuns(source);
  const isOrphaned = async ({ json, state, at, obstacle }: BackendJob): Promise<boolean> => {
    if (obstacle !== undefined || json.timestamp > marker.newestAt) return false;
    if (state === "completed" || state === "failed") return false;
    // An upsert at startup replaces a scheduler's next run.
    if (json.repeatJobKey !== undefined && state === "delayed" && at > store.session.now()) return false;
    const id = bytesOf(json.id);
    const timestamp = await source.read<Bytes | null>("HGET", sourceIds.get(id) ?? id, "timestamp");
    return timestamp === null || whole(Number(timestamp)) !== whole(json.timestamp);
  };
  const reason = "it may have run on BullMQ, which no longer has it. Remove it if it has, then resume the queue";
  let count = 0;
  for await (const page of backendJobPages(store)) {
    const verdicts = await Promise.all(page.map(isOrphaned));
    for (const { json } of page.filter((_, at) => verdicts[at])) {
      onProblem({ queue: source.name, kind: "job", id: json.id, reason });
      count++;
    }
    onProgress("checking", 0);
  }
  return count;
}
