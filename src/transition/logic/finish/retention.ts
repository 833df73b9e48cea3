/**
 * Retention of completed and dead jobs.
 *
 * The worker passes the policy with each call, so that the hot path parses no JSON options. Without one,
 * `meta` applies to completed jobs. By default, completed jobs are deleted and dead jobs kept.
 *
 * Count limits are enforced when a job finishes, and age limits through the `expiry` set. Invariant: `expiry` holds
 * only completed or dead jobs, so a job that leaves those states must leave `expiry` too.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { completedKey, deadKey, expiryKey, jobKey, metaKey, queueKey, tokensKey } from "../../store/keys.ts";
import { aliasesOf } from "../../store/name-release.ts";
import { deleteKeys, removeMembers } from "../bulk.ts";
import { lastToken, rememberTokens } from "../remove/tokens.ts";
import { deleteKept } from "../row.ts";

/** An unlimited count or time. */
export const ALL = 9007199254740991;

/** Maximum jobs that one acknowledgement evicts beyond those it adds. */
export const TRIM_MAX = 10;

/** Retention and notification settings for finishing jobs. */
export interface RetentionPolicy {
  /** How many completed jobs to keep; 0 for none, -1 if unspecified. */
  doneCount: number;
  /** How long to keep a completed job, in ms; 0 for no limit. */
  doneMs: number;
  /** How many dead jobs to keep; 0 for none. */
  deadCount: number;
  /** How long to keep a dead job, in ms; 0 for no limit. */
  deadMs: number;
  /** How long to store outcomes, in ms; 0 stores them only for waiting callers. */
  resultMs: number;
  /** The subscription level from `findAudience`; 0 until the caller sets it. */
  audience: number;
  /** Whether releasing a parent wakes a worker. False in `TURN`, which sends its own signal. */
  wakes: boolean;
}

/** The default policy. */
export function defaultPolicy(): RetentionPolicy {
  return { doneCount: -1, doneMs: 0, deadCount: ALL, deadMs: 0, resultMs: 0, audience: 0, wakes: true };
}

/** Parses a numeric argument. Returns `absent` if it is missing or empty. */
function given(s: Server, args: Bytes[], at: number, absent: number): number {
  return at < args.length && args[at] !== "" ? s.num(args[at]) : absent;
}

/** Parses keep_n, keep_ms and result_ms for a completed job, starting at `at`. */
export function completedPolicy(s: Server, args: Bytes[], at: number): RetentionPolicy {
  const policy = defaultPolicy();
  policy.doneCount = given(s, args, at, -1);
  policy.doneMs = given(s, args, at + 1, 0);
  policy.resultMs = given(s, args, at + 2, 0);
  return policy;
}

/** Parses keep_n, keep_ms and result_ms for dead jobs, starting at `at`. */
export function deadPolicy(s: Server, args: Bytes[], at: number): RetentionPolicy {
  const policy = defaultPolicy();
  policy.deadCount = given(s, args, at, ALL);
  policy.deadMs = given(s, args, at + 1, 0);
  policy.resultMs = given(s, args, at + 2, 0);
  return policy;
}

/** Positions in the fields that {@link readQueueRetention} reads. */
const STORED_KEEP_N = 0;
const STORED_KEEP_MS = 1;

/** Fills unspecified retention of completed jobs from the queue's settings. */
export function readQueueRetention(s: Server, base: Bytes, policy: RetentionPolicy): void {
  if (policy.doneCount >= 0) return;
  const settings = s.call("HMGET", metaKey(base), "keep_n", "keep_ms");
  applyRetention(s, policy, settings[STORED_KEEP_N], settings[STORED_KEEP_MS]);
}

/** Applies the `meta` fields `keep_n` and `keep_ms`. @cold */
export function applyRetention(s: Server, policy: RetentionPolicy, count: Bytes | false, ms: Bytes | false): void {
  if (ms !== false && s.int(ms, 0, ALL)) {
    policy.doneMs = s.num(ms);
    if (policy.doneMs > 0) policy.doneCount = ALL;
  }
  if (count !== false && s.int(count, 0, ALL)) policy.doneCount = s.num(count);
}

/** Adds a finished job to its set by finish time, and to `expiry` if it has an age limit. */
export function keep(s: Server, base: Bytes, set: Bytes, id: Bytes, ms: number): void {
  const now = s.now();
  s.call("ZADD", queueKey(base, set), now, id);
  if (ms > 0) s.call("ZADD", expiryKey(base), Math.min(now + ms, ALL), id);
}

/** Retained jobs to evict, with their aliases. */
export interface Leavers {
  readonly ids: Bytes[];
  readonly aliases: Bytes[];
}

/**
 * Finds the oldest members that exceed `count` after `adding` more are added. Returns only existing members, at most
 * nine more than `added`. It reads their hashes, so call it before the first write.
 */
export function findOldest(s: Server, base: Bytes, set: Bytes, count: number, adding: number, added: number): Leavers {
  const call = s.call;
  const key = queueKey(base, set);
  const size = call("ZCARD", key);
  call("ZCARD", expiryKey(base));
  const excess = count >= ALL ? 0 : Math.min(size + adding - count, adding + added + TRIM_MAX - 1, size);
  if (excess <= 0) return { ids: [], aliases: [] };
  const ids = call("ZRANGE", key, 0, excess - 1);
  return { ids, aliases: aliasesOf(s, base, ids) };
}

/** Evicts the jobs that {@link findOldest} returned. */
export function dropOldest(s: Server, base: Bytes, set: Bytes, leavers: Leavers): void {
  if (leavers.ids.length === 0) return;
  removeMembers(s, queueKey(base, set), leavers.ids);
  removeMembers(s, expiryKey(base), leavers.ids);
  const tokens: number[] = [];
  for (const id of leavers.ids) {
    const row = jobKey(base, id);
    tokens[tokens.length] = set === "dead" ? lastToken(s, base, s.call("HGET", row, "attempts")) : 0;
    deleteKept(s, row);
  }
  rememberTokens(s, base, leavers.ids, tokens);
  deleteKeys(s, "DEL", leavers.aliases);
}

/** Due `expiry` entries in order, and which belong to finished jobs. */
export interface Expired {
  readonly ids: Bytes[];
  /** By `over:<id>`: whether the job has finished. */
  readonly over: Record<string, boolean>;
  /** By `over:<id>`: the last token to save; 0 for none. */
  readonly tokens: Record<string, number>;
  /** By `over:<id>`: the alias to delete, if any. */
  readonly aliases: Record<string, Bytes[]>;
}

/** Positions in the fields that {@link findExpired} reads. */
const STATE = 0;
const ATTEMPTS = 1;

/** Finds at most `limit` entries that are due, before the first write. */
export function findExpired(s: Server, base: Bytes, limit: number): Expired {
  const call = s.call;
  const over: Record<string, boolean> = {};
  const tokens: Record<string, number> = {};
  const aliases: Record<string, Bytes[]> = {};
  if (limit <= 0) return { ids: [], over, tokens, aliases };
  const ids = call("ZRANGEBYSCORE", expiryKey(base), "-inf", s.now(), "LIMIT", 0, limit);
  if (ids.length > 0) {
    call("ZCARD", completedKey(base));
    call("ZCARD", deadKey(base));
    call("ZCARD", tokensKey(base));
  }
  for (const id of ids) {
    const fields = call("HMGET", jobKey(base, id), "state", "attempts");
    over[`over:${id}`] = fields[STATE] === "completed" || fields[STATE] === "dead";
    tokens[`over:${id}`] = fields[STATE] === "dead" ? lastToken(s, base, fields[ATTEMPTS]) : 0;
    aliases[`over:${id}`] = aliasesOf(s, base, [id]);
  }
  return { ids, over, tokens, aliases };
}

/**
 * Deletes up to `limit` findings of {@link findExpired} and returns the count. For an unfinished or missing job, only
 * the entry is dropped.
 */
export function dropExpired(s: Server, base: Bytes, expired: Expired, limit: number): number {
  const ids: Bytes[] = [];
  const over: Bytes[] = [];
  const tokens: number[] = [];
  const aliases: Bytes[] = [];
  for (const id of expired.ids) {
    if (ids.length < limit) {
      ids[ids.length] = id;
      if (expired.over[`over:${id}`] === true) {
        over[over.length] = id;
        tokens[tokens.length] = expired.tokens[`over:${id}`];
        for (const alias of expired.aliases[`over:${id}`]) aliases[aliases.length] = alias;
      }
    }
  }
  removeMembers(s, expiryKey(base), ids);
  removeMembers(s, completedKey(base), over);
  removeMembers(s, deadKey(base), over);
  for (const id of over) deleteKept(s, jobKey(base, id));
  rememberTokens(s, base, over, tokens);
  deleteKeys(s, "DEL", aliases);
  return ids.length;
}
