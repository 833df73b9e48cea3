/**
 * Fails a job permanently, then keeps or deletes it according to the retention policy.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { jobKey, tokensKey } from "../../store/keys.ts";
import { tally } from "../finish/counters.ts";
import { leaveOutcome } from "../finish/result.ts";
import { ALL, findOldest, keep, type Leavers, type RetentionPolicy } from "../finish/retention.ts";
import { lastToken, rememberTokens } from "../remove/tokens.ts";
import { deleteRow } from "../row.ts";

/**
 * Type-checks keys for `deaths` failures and returns the dead jobs to evict. A job is never evicted by the call that
 * fails it, so it can be inspected.
 */
export function readDeaths(s: Server, base: Bytes, policy: RetentionPolicy, deaths: number): Leavers {
  s.call("ZCARD", tokensKey(base));
  return findOldest(s, base, "dead", policy.deadCount === 0 ? ALL : policy.deadCount, deaths, 0);
}

/** Marks a released job dead and applies retention. `until` is when its stored outcome expires; 0 if not requested. */
export function deadLetter(
  s: Server,
  base: Bytes,
  id: Bytes,
  error: Bytes,
  policy: RetentionPolicy,
  until: number,
): void {
  const call = s.call;
  const row = jobKey(base, id);
  if (policy.deadCount === 0) {
    const token = lastToken(s, base, call("HGET", row, "attempts"));
    deleteRow(s, row);
    rememberTokens(s, base, [id], [token]);
  } else {
    call("HSET", row, "state", "dead", "last_error", error, "finished_at", s.now());
    keep(s, base, "dead", id, policy.deadMs);
  }
  tally(s, base, "failed", 1);
  if (until > 0) leaveOutcome(s, base, id, `k${error}`, until);
}
