/**
 * What a claim does with a job's TTL (ttl.ts): it expires the job or ends the TTL.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { readTally } from "../finish/counters.ts";
import { defaultPolicy } from "../finish/retention.ts";
import { startNotified } from "../flow/parent-links.ts";
import { BUDGET_SPENT, type Claim, effectsOf, type Pass } from "./claim-state.ts";
import { endOverdue, type Overdue, readOverdue, readTimed } from "./ttl.ts";

/** Maximum jobs expired per call. Each costs as much as an acknowledgement. */
const EXPIRED_MAX = 100;

/** Positions in the fields that {@link clearDeadlines} reads. */
const CLAIM_OWNER = 0;
const CLAIM_TOKEN = 1;
const CLAIM_EXPIRES = 2;

/** Returns whether a job's TTL expired, and records it after type-checking the affected keys. @cold */
export function noteExpired(s: Server, claim: Claim, pass: Pass, id: Bytes, expires: Bytes): boolean {
  return s.int(expires, 0, s.now()) && noteOverdue(s, claim, pass, id);
}

/** @cold */
function noteOverdue(s: Server, claim: Claim, pass: Pass, id: Bytes): boolean {
  const base = claim.base;
  const effects = effectsOf(claim);
  if (effects.takesDoomed && s.call("HEXISTS", `${base}job:${id}`, "doomed") === 1) return false;
  const expired: Overdue[] = pass.expired === false ? [] : pass.expired;
  if (expired.length === 0) {
    readTally(s, base, "failed");
    s.call("ZCARD", `${base}dead`);
  }
  const notified = expired.length > 0 ? expired[0].notified : startNotified();
  expired[expired.length] = readOverdue(s, base, id, readTimed(s, base, id), defaultPolicy(), notified);
  pass.expired = expired;
  effects.expired += 1;
  if (effects.expired >= EXPIRED_MAX) claim.stop = BUDGET_SPENT;
  return true;
}

/** Fails expired jobs that have left their waiting set. @cold */
export function expireJobs(s: Server, base: Bytes, jobs: Overdue[]): void {
  const policy = defaultPolicy();
  for (const job of jobs) endOverdue(s, base, job, job.names, policy);
}

/** Records a job that is claimed before its deadline, which the worker learns so that it can restore it. @cold */
export function noteStart(s: Server, claim: Claim, pass: Pass, id: Bytes, expires: Bytes): void {
  const started: Bytes[] = pass.started === false ? [] : pass.started;
  started[started.length] = id;
  pass.started = started;
  if (!s.int(expires, 0, NUMBER_MAX)) return;
  const deadlines = effectsOf(claim).deadlines;
  const deadline = s.num(expires);
  deadlines[deadlines.length] = id;
  deadlines[deadlines.length] = deadline;
  deadlines[deadlines.length] = Math.max(0, deadline - s.now());
}

/**
 * Ends the TTLs of one pass's leased jobs. A worker that misses the reply finds each deadline in `claim_expires`.
 *
 * @cold
 */
export function clearDeadlines(s: Server, base: Bytes, ids: Bytes[]): void {
  for (const id of ids) {
    const row = `${base}job:${id}`;
    const fields = s.call("HMGET", row, "owner", "attempts", "expires");
    const owner = fields[CLAIM_OWNER];
    const token = fields[CLAIM_TOKEN];
    const expires = fields[CLAIM_EXPIRES];
    s.call("HDEL", row, "expires");
    if (owner !== false && token !== false && expires !== false) {
      s.call("HSET", row, "claim_expires", `${token} ${expires}`);
    }
  }
  s.call("ZREM", `${base}ttl`, ...ids);
}

/**
 * Restores the TTLs of active jobs whose handlers never started, from `count` rows of ID, token and deadline.
 *
 * @cold
 */
export function restoreDeadlines(s: Server, base: Bytes, args: Bytes[], from: number, count: number): void {
  const call = s.call;
  const past = from + count * 3;
  for (let at = from; at < past; at += 3) {
    const row = `${base}job:${args[at]}`;
    const isHeld = call("HGET", row, "attempts") === args[at + 1] && call("HGET", row, "state") === "active";
    // A cancelled job is not requeued, and a later retry must not find its old deadline.
    if (isHeld && call("HEXISTS", row, "cancel") === 0) {
      // A server at maxmemory accepts the writes only after a deletion.
      call("ZREM", `${base}ttl`, args[at]);
      call("HSET", row, "expires", args[at + 2]);
      call("ZADD", `${base}ttl`, args[at + 2], args[at]);
    }
  }
}
