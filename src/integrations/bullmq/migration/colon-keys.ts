/**
 * Finds the next runs of repeatable jobs whose key has colons, such as `name:id:endDate:tz:pattern` from older BullMQ
 * versions. Such a run's ID holds a checksum instead of the key, so it needs the ID that a scheduler would give it.
 *
 * Neither the key nor the checksum is interpreted: names can contain colons, and the hash function is configurable.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { schedulerJobId } from "../schedulers.ts";
import type { SourceQueue } from "./source-queue.ts";

/** One entry for each such repeatable job, in both directions. */
interface ColonKeyedRuns {
  /** The new ID, by the ID in the source. */
  readonly newIds: ReadonlyMap<Bytes, Bytes>;
  /** The ID in the source, by the new ID. */
  readonly sourceIds: ReadonlyMap<Bytes, Bytes>;
}

const found = new WeakMap<SourceQueue, Promise<ColonKeyedRuns>>();

/** Searches a queue once, so that every pass of the migration renames the same jobs. */
export function colonKeyedRuns(source: SourceQueue): Promise<ColonKeyedRuns> {
  return found.getOrInsertComputed(source, search);
}

async function search(source: SourceQueue): Promise<ColonKeyedRuns> {
  const missing = await missingRuns(source);
  const newIds = new Map<Bytes, Bytes>();
  const lists = ["wait", "paused", "active"].map((key) => source.list(key));
  for (const pages of [source.sorted("delayed"), source.sorted("prioritized"), ...lists]) {
    if (missing.size === 0) break;
    for await (const page of pages) {
      const candidates = page.map(([id]) => id).filter((id) => /^repeat:[^:]+:\d+$/.test(id));
      const keys = await Promise.all(candidates.map((id) => source.read<Bytes | null>("HGET", id, "rjk")));
      for (const [at, id] of candidates.entries()) {
        const newId = schedulerJobId(keys[at] ?? "", Number(id.split(":")[2]));
        if (missing.delete(newId)) newIds.set(id, newId);
      }
    }
  }
  return { newIds, sourceIds: new Map([...newIds].map(([id, newId]) => [newId, id])) };
}

/** The IDs of next runs that a key with colons calls for, and that no job has. */
async function missingRuns(source: SourceQueue): Promise<Set<Bytes>> {
  const missing = new Set<Bytes>();
  for await (const page of source.sorted("repeat")) {
    const ids = page.filter(([key]) => key.includes(":")).map(([key, next]) => schedulerJobId(key, Number(next)));
    const exists = await Promise.all(ids.map((id) => source.hasAny(id)));
    for (const id of ids.filter((_, at) => !exists[at])) missing.add(id);
  }
  return missing;
}
