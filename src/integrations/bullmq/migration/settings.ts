/** Copies a queue's limits, ID counter, current rate window and metrics. */

import { RATE_CLAIMS_MAX, RATE_DURATION_MS_MAX } from "../../../core/support/rate.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { quote } from "../../../protocol/quote.ts";
import { whole } from "../queue-store.ts";
import { copyList, type QueuePair } from "./copy-jobs.ts";
import type { OnProblem } from "./problems.ts";
import type { SourceQueue } from "./source-queue.ts";

export const SETTINGS = [
  { from: "concurrency", to: "concurrency", min: 1, max: Number.MAX_SAFE_INTEGER },
  { from: "max", to: "max", min: 1, max: RATE_CLAIMS_MAX },
  { from: "duration", to: "duration", min: 1, max: RATE_DURATION_MS_MAX },
  { from: "opts.maxLenEvents", to: "changes_max", min: 0, max: Number.MAX_SAFE_INTEGER },
];

/** Returns the fields of EchoMQ's `meta`. A queue that would lose a limit stays paused. */
export async function readSettings(
  source: SourceQueue,
  onProblem?: OnProblem,
): Promise<{ fields: Record<string, Bytes>; isPaused: boolean }> {
  const [meta, serial] = await Promise.all([source.hash("meta"), source.read<Bytes | null>("GET", "id")]);
  const fields: Record<string, Bytes> = { serial: whole(Number(serial)) };
  let isPaused = "paused" in meta;
  for (const { from, to, min, max } of SETTINGS.filter((setting) => setting.from in meta)) {
    const value = Number(meta[from]);
    if (value >= min && value <= max) fields[to] = whole(value);
    else {
      isPaused = true;
      const reason = `${quote(meta[from])} is not between ${min} and ${max}. Set it again, then resume the queue`;
      onProblem?.({ queue: source.name, kind: "setting", id: from, reason });
    }
  }
  return { fields, isPaused };
}

/** Must follow the last add, because every add advances the ID counter. */
export async function copySettings(pair: QueuePair, fields: Readonly<Record<string, Bytes>>): Promise<void> {
  const { source, store } = pair;
  await store.command("HSET", "meta", ...Object.entries(fields).flat());
  const [used, ttlMs] = await Promise.all([
    source.read<Bytes | null>("GET", "limiter"),
    source.read("PTTL", "limiter"),
  ]);
  if (used !== null && ttlMs > 0) await store.command("SET", "limiter", used, "PX", ttlMs);
  for (const key of ["metrics:completed", "metrics:failed"]) {
    const { count, prevTS = "0", prevCount = "0" } = await source.hash(key);
    if (count === undefined) continue;
    await store.command("HSET", key, "sampled", count, "sampled_at", prevTS, "sampled_before", prevCount);
    await copyList(pair, { from: `${key}:data`, to: `${key}:points` });
  }
}
