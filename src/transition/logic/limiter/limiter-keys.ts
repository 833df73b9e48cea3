/** The keys of a named limiter, and their expiry. An idle limiter stores nothing. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";

/** Positions in the keys of `ACQUIRE` and `PERMIT`. */
export const PERMITS = 0;
export const WAITING = 1;
export const DEFERRED = 2;
export const USAGE = 3;

/** How long after its time a deferred job is still expected back, in ms. */
export const RETURN_GRACE_MS = 10000;

/** Maximum expired members that one call removes from a set. */
const TRIM_MAX = 1000;

/** Makes a key live for at least `ms` more. */
export function keepFor(s: Server, key: Bytes, ms: number): void {
  if (s.call("PTTL", key) < ms) s.call("PEXPIRE", key, ms);
}

/** Removes a bounded number of members with scores up to `until`. Returns how many such members remain. */
export function trimUntil(s: Server, key: Bytes, until: number): number {
  const count = s.call("ZCOUNT", key, "-inf", until);
  if (count === 0) return 0;
  return count - s.call("ZREMRANGEBYRANK", key, 0, Math.min(count, TRIM_MAX) - 1);
}
