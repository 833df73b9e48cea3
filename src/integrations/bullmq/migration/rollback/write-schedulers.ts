/**
 * Writes job schedulers to BullMQ's keys. A scheduler's next run is an ordinary job, which moves with its ID and its
 * state. So a run that is due happens once, and the worker that starts it adds the one after.
 */

import type { JobsOptions } from "bullmq";
import { type Bytes, bytesOf, textOf } from "../../../../protocol/bytes.ts";
import type { QueueStore } from "../../queue-store.ts";
import { readScheduler, type SchedulerRecord, schedulerJobId } from "../../schedulers.ts";
import { storedOptionsOf } from "../source-jobs.ts";
import { PAGE } from "../source-queue.ts";
import type { BackendQueue } from "./backend-queue.ts";
import type { Journal } from "./journal.ts";

export type BackendScheduler = SchedulerRecord & { readonly id: string };

export async function* backendSchedulerPages(store: QueueStore): AsyncGenerator<BackendScheduler[]> {
  const size = await store.command<number>("ZCARD", "series");
  for (let at = 0; at < size; at += PAGE) {
    const reads = (await store.command<Bytes[]>("ZRANGE", "series", at, at + PAGE - 1)).map(textOf).map(async (id) => {
      const [record] = await readScheduler(store, id);
      return record === undefined ? [] : [{ ...record, id }];
    });
    yield (await Promise.all(reads)).flat();
  }
}

/** Whether EchoMQ has the scheduler, and its version takes the place of any that BullMQ has. */
export async function isSchedulerReplaced({ source, store, marker }: BackendQueue, id: string): Promise<boolean> {
  const [record] = await readScheduler(store, id);
  if (record === undefined) return false;
  if ((await source.command<Bytes | null>("ZSCORE", "repeat", bytesOf(id))) === null) return true;
  // If an old worker has finished EchoMQ's next run, no job would continue EchoMQ's version.
  const isAhead = (await source.command("HEXISTS", bytesOf(schedulerJobId(id, record.next)), "finishedOn")) === 1;
  return marker?.stage !== "copying" && !isAhead;
}

async function writeScheduler({ source }: BackendQueue, { id, next, fields }: BackendScheduler): Promise<void> {
  const { opts } = fields;
  const stored = { ...fields, ...(opts ? { opts: storedOptionsOf(JSON.parse(opts) as JobsOptions) } : {}) };
  const pairs = Object.entries(stored).flat();
  await source.command("DEL", `repeat:${bytesOf(id)}`);
  await source.command("HSET", `repeat:${bytesOf(id)}`, ...pairs.map((text) => bytesOf(text)));
  await source.command("ZADD", "repeat", next, bytesOf(id));
}

export async function writeSchedulers(queue: BackendQueue, journal: Journal): Promise<void> {
  for await (const page of backendSchedulerPages(queue.store)) {
    const isReplaced = await Promise.all(page.map(({ id }) => isSchedulerReplaced(queue, id)));
    const schedulers = page.filter((_, at) => isReplaced[at]);
    await journal.pushOutdated(schedulers.map(({ id }) => ({ container: "repeat", id: bytesOf(id), timestamp: 0 })));
    await Promise.all(schedulers.map((scheduler) => writeScheduler(queue, scheduler)));
  }
}
