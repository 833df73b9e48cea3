/** Moves a queue's limits, ID counter, rate window, metrics and pause to BullMQ's keys. */

import type { Bytes } from "../../../../protocol/bytes.ts";
import { recordOf } from "../../queue-store.ts";
import type { QueuePair } from "../copy-jobs.ts";
import { readSettings, SETTINGS } from "../settings.ts";
import { PAGE } from "../source-queue.ts";
import type { BackendQueue, WritableQueue } from "./backend-queue.ts";

const METRICS = ["metrics:completed", "metrics:failed"];
const SAMPLE_FIELDS = ["sampled", "sampled_at", "sampled_before"];

/** BullMQ's default for `opts.maxLenEvents`. */
const EVENTS_DEFAULT = 10_000;

/** How far BullMQ's ID counter is behind EchoMQ's. */
export async function counterLag({ source, store }: QueuePair): Promise<number> {
  const [ours, theirs] = await Promise.all([
    store.command("HGET", "meta", "serial"),
    source.read<Bytes | null>("GET", "id"),
  ]);
  return Math.max(0, Number(ours) - Number(theirs));
}

/** Must precede the jobs, so that a job that needs a new ID gets one that neither side has used. */
export async function writeCounter(queue: BackendQueue): Promise<void> {
  const lag = await counterLag(queue);
  if (lag > 0) await queue.source.command("INCRBY", "id", lag);
}

async function writeMetrics({ source, store, marker }: BackendQueue, key: string): Promise<void> {
  const [count, prevTS, prevCount] = await store.command<(Bytes | null)[]>("HMGET", key, ...SAMPLE_FIELDS);
  // Without a migration, EchoMQ's metrics do not include BullMQ's.
  if (!count || (marker === undefined && (await source.hasAny(key)))) return;
  await source.command("DEL", `${key}:data`);
  for (let at = 0; ; at += PAGE) {
    const points = await store.command<Bytes[]>("LRANGE", `${key}:points`, at, at + PAGE - 1);
    if (points.length === 0) break;
    await source.command("RPUSH", `${key}:data`, ...points);
  }
  await source.command("HSET", key, "count", count);
  if (Number(prevTS) > 0) await source.command("HSET", key, "prevTS", prevTS ?? 0, "prevCount", prevCount ?? 0);
}

export async function writeSettings(queue: BackendQueue): Promise<void> {
  const { source, store, marker } = queue;
  if (marker?.stage === "copying") return;
  const meta = recordOf(await store.command<Bytes[]>("HGETALL", "meta"));
  const { fields: copied } = await readSettings(source);
  for (const { from, to } of SETTINGS) {
    const value = meta[to];
    if (value !== undefined) await source.command("HSET", "meta", from, value);
    // It was migrated, so the application has removed it since.
    else if (marker !== undefined && to in copied) await source.command("HDEL", "meta", from);
  }
  // A queue is found by its `meta`, which must not be empty.
  await source.command("HSETNX", "meta", "opts.maxLenEvents", EVENTS_DEFAULT);
  const [used, ttlMs] = await Promise.all([
    store.command<Bytes | null>("GET", "limiter"),
    store.command<number>("PTTL", "limiter"),
  ]);
  if (used !== null && ttlMs > 0) await source.command("SET", "limiter", used, "PX", ttlMs);
  for (const key of METRICS) await writeMetrics(queue, key);
}

/** Removes from EchoMQ what a later migration would otherwise inherit. */
export async function removeSettings({ store }: QueuePair): Promise<void> {
  await store.command("HDEL", "meta", "concurrency", "max", "duration");
  await store.command("DEL", "limiter");
  for (const key of METRICS) {
    await store.command("HDEL", key, ...SAMPLE_FIELDS);
    await store.command("DEL", `${key}:points`);
  }
}

/**
 * Ends the pause of the rollback, unless `isPaused`. BullMQ 5 keeps a paused queue's jobs in the list `paused`, and
 * `resume()` renames that list over `wait`. BullMQ 6 keeps them in `wait`, but its `resume()` also takes in `paused`.
 */
export async function writePause(source: WritableQueue, isPaused: boolean): Promise<void> {
  const version = await source.read<Bytes | null>("HGET", "meta", "version");
  const mayBeVersion5 = !(Number(/:(\d+)\./.exec(version ?? "")?.[1]) >= 6);
  const [from, to] = isPaused && mayBeVersion5 ? ["wait", "paused"] : ["paused", "wait"];
  for (let left = await source.read("LLEN", from); left > 0; left -= PAGE) {
    const moves = Array.from({ length: Math.min(left, PAGE) }, () =>
      source.command("RPOPLPUSH", from, source.base + to),
    );
    await Promise.all(moves);
  }
  if (isPaused) return;
  await source.command("HDEL", "meta", "paused");
  // Wakes a worker that is waiting already.
  await source.command("ZADD", "marker", 0, "0");
}
