/** Writes deduplication keys to BullMQ with their remaining lifetime. One scan serves all queues. */

import { keyPagesEverywhere } from "../../../../features/command/key-pages.ts";
import { dedupText } from "../../../../features/deduplication/dedup-name.ts";
import { type Bytes, bytesOf } from "../../../../protocol/bytes.ts";
import { EVERY_QUEUE } from "../../../../protocol/key-names.ts";
import { deduplicationKey, deduplicationNoteKey } from "../../../../transition/store/keys.ts";
import { jobJsonOf } from "../../job-record.ts";
import { fullIdOf } from "../../long-ids.ts";
import { jobIdOf } from "../../names.ts";
import type { QueuePair } from "../copy-jobs.ts";
import type { BackendQueue } from "./backend-queue.ts";
import { readPlacement } from "./journal.ts";

export interface BackendDedupKey<Queue> {
  readonly queue: Queue;
  readonly name: Bytes;
}

/** Leaves out the other keys under `de:`, such as aliases, whose names start with `%`. */
export async function* backendDedupPages<Queue extends QueuePair>(
  queues: readonly Queue[],
): AsyncGenerator<BackendDedupKey<Queue>[]> {
  const byBase = new Map(queues.map((queue) => [queue.store.base, queue]));
  const engine = queues[0]?.store.session.engine;
  if (engine === undefined) return;
  for await (const keys of keyPagesEverywhere(engine, deduplicationKey(EVERY_QUEUE, "*"))) {
    yield keys.flatMap((key) => {
      const [, base = "", name = ""] = /^(emq:\{[^}]+\}:)de:((?:%de:|[^%]).*)$/s.exec(key) ?? [];
      const queue = byBase.get(base);
      return queue === undefined ? [] : [{ queue, name }];
    });
  }
}

/** A key that BullMQ has already belongs to one of its own jobs, and stays. */
export async function writeDedupKey({ queue: { source, store }, name }: BackendDedupKey<BackendQueue>): Promise<void> {
  const [holder, noted, ttlMs] = await Promise.all([
    store.command<Bytes | null>("GET", `de:${name}`),
    store.command<Bytes | null>("GET", `de:%of:${name}`),
    store.command<number>("PTTL", `de:${name}`),
  ]);
  if (holder === null) return;
  const [placement, job] = await Promise.all([readPlacement(source, holder), store.job(holder)]);
  // Without a lifetime, only its job can release the key.
  if (ttlMs <= 0 && (ttlMs !== -1 || placement?.isCopy !== true)) return;
  const id = (job && jobJsonOf(job, store.name).deduplicationId) ?? (await fullIdOf(store, dedupText(name)));
  const ref = noted?.startsWith(holder) ? noted.slice(holder.length) : holder;
  const holderId = placement?.id ?? bytesOf(await fullIdOf(store, jobIdOf(ref)));
  await source.command(
    "SET",
    `de:${bytesOf(`${id as string | number}`)}`,
    holderId,
    "NX",
    ...(ttlMs > 0 ? ["PX", ttlMs] : []),
  );
}

export async function removeDedupKey({ queue: { store }, name }: BackendDedupKey<QueuePair>): Promise<void> {
  await store.command("DEL", `de:${name}`, deduplicationNoteKey(store.base, name));
}
