/**
 * The worker registry, stored in the `workers` hash.
 *
 * A worker registers with a `w` run in `TURN` at most once per heartbeat. Timestamps use the server clock. An entry is
 * deleted when its worker leaves or misses ten of its heartbeats. Workers beyond the first 1000 run but are not listed.
 * The `pruned` field limits full reads of the hash to one per ten seconds.
 *
 * Any client can mark an entry as paused. Registration preserves and returns the flag. Paused entries survive an hour
 * without heartbeats, so an outage does not resume the worker.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { workersKey } from "../../store/keys.ts";
import { NUMBER_MAX } from "../bound.ts";

/** The run's arguments: `w`, `1`, heartbeat interval in ms, concurrency (0 deregisters), names. */
export const PRESENCE_WIDTH = 5;

/** Maximum registered workers: as many as one call may read. */
const WORKERS_MAX = 1000;

/** Maximum bytes of job names per worker, which keeps the registry near 1 MiB. */
const NAMES_MAX = 1024;

/** The pruning interval in ms. */
const PRUNE_MS = 10000;

/** Missed heartbeats after which a worker is dropped. */
const SILENT_HEARTBEATS = 10;

/** The prefix of a paused worker's entry, and how long it survives without heartbeats, in ms. */
const PAUSED_HEAD = '{"paused":true,';
const PAUSED_SILENT_MS = 3600000;

/**
 * The name of the first invalid argument of the run at position `at`, empty if valid.
 *
 * @cold
 */
export function badPresence(s: Server, args: Bytes[], at: number): Bytes {
  if (args.length < at + PRESENCE_WIDTH) return "row";
  if (args[at + 1] !== "1") return "count";
  if (!s.int(args[at + 2], 1, 3600000)) return "beat_ms";
  if (!s.int(args[at + 3], 0, 1000000)) return "concurrency";
  return args[at + 4].length > NAMES_MAX ? "names" : "";
}

/** Returns up to 16 bytes from `at` to the next comma. */
function untilComma(s: Server, text: Bytes, at: number): Bytes {
  let out = "";
  let next = s.char(text, at);
  while (next !== "" && next !== "," && out.length < 16) {
    out = `${out}${next}`;
    next = s.char(text, at + out.length);
  }
  return out;
}

/** Whether an entry is marked as paused. */
export function isPausedEntry(entry: Bytes | false): boolean {
  return entry !== false && entry.slice(0, 15) === PAUSED_HEAD;
}

/** Sets or clears an entry's pause flag. */
export function pausedEntry(entry: Bytes, isPaused: boolean): Bytes {
  const rest = isPausedEntry(entry) ? entry.slice(15) : entry.slice(1);
  return isPaused ? `${PAUSED_HEAD}${rest}` : `{${rest}`;
}

/** Whether an entry is stale or malformed. */
export function isSilent(s: Server, entry: Bytes, now: number): boolean {
  // {"askedAt":<time>,"beatMs":<ms>,…
  const at = isPausedEntry(entry) ? 25 : 11;
  const lastSeenAt = untilComma(s, entry, at);
  const heartbeatMs = untilComma(s, entry, at + 10 + lastSeenAt.length);
  if (!s.int(lastSeenAt, 0, NUMBER_MAX) || !s.int(heartbeatMs, 1, 3600000)) return true;
  const silentMs = now - s.num(lastSeenAt);
  if (isPausedEntry(entry) && silentMs <= PAUSED_SILENT_MS) return false;
  return silentMs > SILENT_HEARTBEATS * s.num(heartbeatMs);
}

/** Prunes stale entries when due. An oversized hash is reset. */
function pruneWorkers(s: Server, key: Bytes, now: number): void {
  const call = s.call;
  const last = call("HGET", key, "pruned");
  if (last !== false && s.int(last, 0, NUMBER_MAX)) {
    const age = now - s.num(last);
    if (age >= 0 && age < PRUNE_MS) return;
  }
  if (call("HLEN", key) > WORKERS_MAX + 1) call("DEL", key);
  const entries = call("HGETALL", key);
  const stop = entries.length;
  for (let i = 0; i < stop; i += 2) {
    if (entries[i] !== "pruned" && isSilent(s, entries[i + 1], now)) call("HDEL", key, entries[i]);
  }
  // Deletes before writing, so that it works at `maxmemory`.
  call("HDEL", key, "pruned");
  call("HSET", key, "pruned", now);
}

/**
 * Registers or deregisters a worker. Returns 1 if it is paused, otherwise 0. `WRONGTYPE` precedes any write.
 *
 * @cold
 */
export function notePresence(s: Server, base: Bytes, worker: Bytes, args: Bytes[], at: number): number {
  const call = s.call;
  const key = workersKey(base);
  const now = s.now();
  const entry = call("HGET", key, worker);
  const isListed = entry !== false;
  if (args[at + 3] === "0") {
    if (isListed) call("HDEL", key, worker);
    // Only the `pruned` field is left.
    if (call("HLEN", key) === 1 && call("HEXISTS", key, "pruned") === 1) call("DEL", key);
    return 0;
  }
  pruneWorkers(s, key, now);
  if (!isListed && call("HLEN", key) > WORKERS_MAX) return 0;
  const isPaused = isPausedEntry(entry);
  call("HDEL", key, worker);
  // Formats the number identically on every engine.
  call("HSET", key, worker, now);
  const lastSeenAt = call("HGET", key, worker);
  const head = `{"askedAt":${lastSeenAt === false ? "0" : lastSeenAt},"beatMs":${args[at + 2]}`;
  const text = `${head},"concurrency":${args[at + 3]},"names":${args[at + 4]}}`;
  call("HSET", key, worker, isPaused ? pausedEntry(text, true) : text);
  return isPaused ? 1 : 0;
}
