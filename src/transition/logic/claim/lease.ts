/**
 * Writes leases. Every claim command leases its jobs here.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { activeCountsKey } from "../../store/keys.ts";
import { addAtScore } from "../bulk.ts";
import { CLAIMED_TOKEN, CLAIMED_WIDTH, type Claim } from "./claim-state.ts";
import type { Pass } from "./pass.generated.ts";

/** Writes all leases with one deadline. */
export function writeLeases(s: Server, active: Bytes, ids: Bytes[], leaseMs: number): void {
  addAtScore(s, active, s.now() + leaseMs, ids);
}

/** Makes the jobs of a pass active, after they have left their set. */
export function leaseJobs(s: Server, claim: Claim, pass: Pass): void {
  const call = s.call;
  const jobs = claim.jobs;
  const rows = pass.rows;
  const worker = claim.worker;
  const isPrefetch = claim.isPrefetch;
  const recordsStart = claim.recordsStart;
  const now = s.now();
  const deadline = now + claim.leaseMs;
  const leases: (Bytes | number)[] = [];
  const count = rows.length;
  let at = jobs.length;
  for (let i = 0; i < count; i += 1) {
    // Reverse order is faster in a small set.
    at -= CLAIMED_WIDTH;
    const row = rows[count - 1 - i];
    const token = jobs[at + CLAIMED_TOKEN] as number;
    if (isPrefetch && token === 1) {
      call("HSET", row, "state", "active", "attempts", "1", "owner", worker, "started_at", now, "reserved", "1");
    } else if (recordsStart) {
      call("HSET", row, "state", "active", "attempts", token, "owner", worker, "started_at", now);
      if (isPrefetch) call("HSET", row, "reserved", token);
    } else if (worker !== "") {
      call("HSET", row, "state", "active", "attempts", token, "owner", worker);
    } else {
      // An owner left by an earlier claim would validate its token.
      call("HDEL", row, "owner");
      call("HSET", row, "state", "active", "attempts", token);
    }
    leases[i * 2] = deadline;
    leases[i * 2 + 1] = jobs[at];
  }
  call("ZADD", claim.active, ...leases);
  if (pass.lane !== "") call("HINCRBY", activeCountsKey(claim.base), pass.lane, count);
}
