/** Repairs the effects of a `CYCLE` whose reply was lost, so that its jobs do not count as stalled. */

import type { Bytes } from "../../protocol/bytes.ts";
import { GROUPS_MAX, type QueueStore } from "./queue-store.ts";

export interface LostClaims {
  readonly tokens: ReadonlySet<Bytes | undefined>;
  /** The `now` argument of the lost call, which the server stored as each claimed job's `started_at`. */
  readonly startedAt: Bytes;
  /** The EchoMQ IDs of the jobs that this worker does know of. */
  readonly known: ReadonlySet<Bytes | undefined>;
}

/** Requeues the jobs that the lost call claimed, without using up an attempt. */
export async function requeueLostClaims(store: QueueStore, { tokens, startedAt, known }: LostClaims): Promise<void> {
  const lost: [id: Bytes, token: Bytes][] = [];
  for (let at = 0; ; at += GROUPS_MAX) {
    const ids = await store.command<Bytes[]>("ZRANGE", "active", at, at + GROUPS_MAX - 1);
    const reads = ids
      .filter((id) => !known.has(id))
      .map(async (id) => {
        const [owner, started] = await store.command<(Bytes | null)[]>("HMGET", `job:${id}`, "owner", "started_at");
        if (owner && tokens.has(owner) && started === startedAt) lost.push([id, owner]);
      });
    await Promise.all(reads);
    if (ids.length < GROUPS_MAX) break;
  }
  // Each job goes to the front, so the oldest has to go last.
  const moves = lost
    .reverse()
    .map(([id, token]) => store.edit(id, "owner", token, "move", "front", "0", "count", "deferred", "1"));
  await Promise.all(moves);
}

/** Whether a resent `done` or `fail` step found no lease because the lost call had finished the job. */
export async function wasFinished(store: QueueStore, [step, ref = ""]: readonly Bytes[]): Promise<boolean> {
  const job = await store.job(ref);
  return job === undefined || job.state === (step === "done" ? "completed" : "dead");
}
