/**
 * Keeps fencing tokens increasing when a removed job's ID is reused.
 *
 * `tokens` scores each ID as (Unix minute of removal) x 2^27 + last token, which is exact and sorts oldest first on
 * every engine. The next claim consumes the entry, adds it to `attempts` and counts it as interruptions, so no retries
 * are lost. Until then `attempts` is 0, which is never a valid token.
 *
 * Only claimed jobs are recorded: the newest 10,000, until a day after the last removal. Every deletion of a pending,
 * active, scheduled or dead job records one. Completion does not, because it is the hot path, and OBLITERATE leaves no
 * keys.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { TOKENS_KEPT_MAX } from "../../../protocol/shared-values.ts";
import { NUMBER_MAX } from "../../bound.ts";
import type { Server } from "../../server.ts";
import { removeMembers } from "../bulk.ts";
import { tokensKey } from "../keys.ts";

/** The set's TTL after its last entry, in ms. A removed job's worker is assumed not to return after a day. */
const TOKENS_MS = 86400000;

/** Maximum entries trimmed per call. */
const TOKENS_TRIM_MAX = 1000;

/** The token range per minute in a score: 2^27. With minutes below 2^26 (until 2097), scores stay below 2^53. */
const TOKEN_SPAN = 134217728;

const MINUTE_MS = 60000;

/** Enforces the set's size limit and expiry. Returns whether anything changed. */
export function boundTokens(s: Server, base: Bytes): boolean {
  const call = s.call;
  const key = tokensKey(base);
  const over = call("ZCARD", key) - TOKENS_KEPT_MAX;
  if (over <= 0 && call("PTTL", key) !== -1) return false;
  // A very large set is trimmed over several calls.
  if (over > 0) removeMembers(s, key, call("ZRANGE", key, 0, Math.min(over, TOKENS_TRIM_MAX) - 1));
  call("PEXPIRE", key, TOKENS_MS);
  return true;
}

/**
 * Returns the token to save for a job about to be deleted, or 0 if it was never claimed. Reads the set, so that
 * `WRONGTYPE` precedes any write.
 */
export function lastToken(s: Server, base: Bytes, attempts: Bytes | false): number {
  if (attempts === false || !s.int(attempts, 1, NUMBER_MAX)) return 0;
  s.call("ZCARD", tokensKey(base));
  return Math.min(s.num(attempts), TOKEN_SPAN - 1);
}

/** Saves the last token of each deleted job, skipping zeros. */
export function rememberTokens(s: Server, base: Bytes, ids: Bytes[], tokens: number[]): void {
  const call = s.call;
  const key = tokensKey(base);
  const stop = ids.length;
  let kept = 0;
  for (let i = 0; i < stop; i += 1) {
    if (tokens[i] > 0) {
      call("ZADD", key, Math.floor(s.now() / MINUTE_MS) * TOKEN_SPAN + tokens[i], ids[i]);
      kept += 1;
    }
  }
  if (kept === 0) return;
  const over = call("ZCARD", key) - TOKENS_KEPT_MAX;
  if (over > 0) call("ZREMRANGEBYRANK", key, 0, over - 1);
  call("PEXPIRE", key, TOKENS_MS);
}

/** Raises `WRONGTYPE` if the set of saved tokens is damaged. */
export function typeCheckTokens(s: Server, base: Bytes): void {
  s.call("ZCARD", tokensKey(base));
}

/** Returns and deletes the token that was saved for an ID; 0 if there is none. */
export function takeSavedToken(s: Server, base: Bytes, id: Bytes): number {
  const score = s.call("ZSCORE", tokensKey(base), id);
  const packed = score === false ? 0 : s.num(score);
  const token = packed - Math.floor(packed / TOKEN_SPAN) * TOKEN_SPAN;
  if (token > 0) s.call("ZREM", tokensKey(base), id);
  return token;
}
