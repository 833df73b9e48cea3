/**
 * Claims jobs beyond a worker's free slots, but only where an early claim changes nothing except speed.
 *
 * Limits, lanes, expiry, events and arrival order all act at claim time, so a queue that uses one is never prefetched.
 * The server decides this inside the claim, because a client's view of the queue's settings is always out of date.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { hasBusyLanes } from "../../store/lanes/active-counts.ts";
import { claimFrom } from "./claim.ts";
import { type Claim, JOB_BLOCKED } from "./claim-state.ts";
import { deniesPrefetch } from "./feature-hooks.generated.ts";

/** The queue must not be prefetched, and the worker requeues what it has prefetched. */
const PREFETCH_DENIED = 0;

/** The worker got what it asked for, or all there is. */
const PREFETCH_GRANTED = 1;

/** The next job can only be claimed for a free slot. */
const PREFETCH_BLOCKED = 2;

/** Prefetches up to `ahead` jobs after the claims for free slots. Returns one of the states above. */
export function prefetch(s: Server, claim: Claim, pending: Bytes, ahead: number): number {
  if (deniesPrefetch(claim.features)) return PREFETCH_DENIED;
  if (ahead === 0 || !claim.hasMore) return PREFETCH_GRANTED;
  // A full lane is off the ring, and would lose its next turn.
  if (hasBusyLanes(s, claim.base)) return PREFETCH_DENIED;
  claim.isPrefetch = true;
  claim.head = false;
  claimFrom(s, claim, pending, "", ahead);
  return claim.stop === JOB_BLOCKED ? PREFETCH_BLOCKED : PREFETCH_GRANTED;
}
