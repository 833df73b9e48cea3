/**
 * Counts the jobs that each worker runs. A worker reports its load when it asks for jobs, which is when it has the
 * fewest, and a full one then stays silent for seconds. So the owners of the active jobs are counted instead.
 */

import { ifDenied } from "../../core/engine/connection-errors.ts";
import { isRejectedFor } from "../../core/engine/rejection-reason.ts";
import { bytesOf } from "../../protocol/bytes.ts";
import { jobKey } from "../../transition/store/keys.ts";
import { bytesReply, listOf } from "../command/command-reply.ts";
import { readEach } from "../command/job-place.ts";
import type { RegistrySource, WorkerInfo } from "./worker-registry.ts";

/** In a queue with more active jobs, the workers' reports stand. */
const COUNTED_MAX = 500;

const ifUnreadable = (error: unknown) => (isRejectedFor(error, "wrong_type") ? undefined : ifDenied(error));

/** Returns the workers of one queue with their current `active`. */
export async function withLoads<Worker extends WorkerInfo>(
  { engine, keys }: RegistrySource,
  workers: readonly Worker[],
): Promise<Worker[]> {
  const readOwners = async () => {
    const ids = listOf(await engine.command(["ZRANGE", keys.active, "0", String(COUNTED_MAX)]));
    if (ids.length > COUNTED_MAX) return undefined;
    return await readEach(ids, (id) => engine.command(["HGET", jobKey(keys.base, bytesReply(id)), "owner"]));
  };
  const owners = workers.length === 0 ? undefined : await readOwners().catch(ifUnreadable);
  if (owners === undefined) return [...workers];
  const jobs = Map.groupBy(owners, (owner) => owner);
  // The jobs beyond its concurrency are prefetched.
  return workers.map((worker) => ({
    ...worker,
    active: Math.min(worker.concurrency, jobs.get(bytesOf(worker.id))?.length ?? 0),
  }));
}
