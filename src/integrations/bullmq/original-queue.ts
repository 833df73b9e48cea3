/** Reads what BullMQ's own keys hold of a queue, and whether a migration has copied it. */

import type { Engine } from "../../core/engine/engine.ts";
import { unlessNodeDown } from "../../core/engine/node-status.ts";
import { type Bytes, bytesOf } from "../../protocol/bytes.ts";
import { reserveKey } from "../../protocol/key.ts";
import type { QueueStore } from "./queue-store.ts";

const LISTS = ["wait", "paused", "active"];
const SORTED_SETS = ["prioritized", "delayed", "waiting-children"];

/**
 * The key that holds BullMQ's ID counter at the time of a completed copy. It is outside the queue, so that
 * `obliterate()` does not make the next startup copy the originals again.
 */
export const copyRecordKey = (store: QueueStore): Bytes => reserveKey(`migrated:${bytesOf(store.name)}`);

export async function readCopyRecord(store: QueueStore): Promise<number | undefined> {
  const { session } = store;
  const counter = await session.call(() => session.engine.command(["GET", copyRecordKey(store)]));
  return counter === null ? undefined : Number(counter);
}

/** Whether a migration has copied the queue or has begun to. */
export async function hasMigration(store: QueueStore): Promise<boolean> {
  if ((await store.command("HEXISTS", "meta", "migration")) === 1) return true;
  // An add must not wait for another node of a cluster.
  return (await unlessNodeDown(store.session.engine, copyRecordKey(store), () => readCopyRecord(store))) !== undefined;
}

/** Every add advances this counter, also one with a custom ID. `name` is `prefix:queue`. */
export async function readOriginalCounter(engine: Engine, name: string): Promise<number> {
  return Number(await engine.command(["GET", bytesOf(`${name}:id`)])) || 0;
}

/** Describes the work in a queue of BullMQ or Bull, or returns `undefined` if it has none. */
export async function describeBacklog(engine: Engine, name: string): Promise<string | undefined> {
  const size = async (command: string, key: string) =>
    Number(await engine.command([command, bytesOf(`${name}:${key}`)]));
  const [schedulers, ...sizes] = await Promise.all([
    size("ZCARD", "repeat"),
    ...LISTS.map((key) => size("LLEN", key)),
    ...SORTED_SETS.map((key) => size("ZCARD", key)),
  ]);
  const jobs = sizes.reduce((sum, count) => sum + count, 0);
  return jobs + schedulers === 0 ? undefined : `unfinished jobs: ${jobs}, schedulers: ${schedulers}`;
}
