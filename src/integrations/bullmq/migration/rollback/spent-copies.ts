/** Finds the copies of an unfinished migration whose originals BullMQ has since finished or removed. */

import { type Bytes, bytesOf } from "../../../../protocol/bytes.ts";
import { jobJsonOf } from "../../job-record.ts";
import { colonKeyedRuns } from "../colon-keys.ts";
import { copyPages } from "../partial-copy.ts";
import type { Observer } from "../survey.ts";
import type { BackendQueue } from "./backend-queue.ts";

/** Names them, and passes their EchoMQ IDs to `onSpent`. Moving them back would run them again. */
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
