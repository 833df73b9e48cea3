/**
 * Claims jobs beyond a worker's free slots, but only where an early claim changes nothing except speed.
 *
 * Limits, lanes, expiry, events and arrival order all act at claim time, so a queue that uses one is never prefetched.
 * The server decides this inside the claim, because a client's view of the queue's settings is always out of date.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { type Claim, claimFrom } from "./claim.ts";

/** The queue must not be prefetched, and the worker requeues what it has prefetched. */
export const PREFETCH_DENIED = 0;

/** The worker got what it asked for, or all there is. */
export const PREFETCH_GRANTED = 1;

/** The next job can only be claimed for a free slot. */
const PREFETCH_BLOCKED = 2;

/** Whether the queue uses no feature that takes effect at claim time. */
function isPlainQueue(s: Server, base: Bytes): boolean {
  const call = s.call;
  if (call("EXISTS", `${base}ring`, `${base}gactive`, `${base}ttl`, `${base}rest`, `${base}rate`) > 0) return false;
  const settings = call("HMGET", `${base}meta`, "paused", "concurrency", "max", "order");
  return settings[0] === false && settings[1] === false && settings[2] === false && settings[3] === false;
}

/**
 * Prefetches up to `ahead` jobs (-1 if the caller did not ask) after `want` jobs were claimed for free slots. Returns
 * one of the states above.
 */
export function prefetch(s: Server, claim: Claim, want: number, ahead: number): number {
  if (ahead < 0 || claim.audience > 0) return PREFETCH_DENIED;
  // A lane job that was just claimed is counted in `gactive`, which rules out prefetch without a read.
  if (claim.taken > 0 && claim.jobs[5] !== "") return PREFETCH_DENIED;
  // The claim may just have removed the last entry of `ttl`.
  if (claim.timed > 0 || !isPlainQueue(s, claim.base)) return PREFETCH_DENIED;
  if (ahead === 0 || claim.taken < want) return PREFETCH_GRANTED;
  claim.prefetches = true;
  claimFrom(s, claim, `${claim.base}pending`, "", ahead);
  return claim.short ? PREFETCH_BLOCKED : PREFETCH_GRANTED;
}
