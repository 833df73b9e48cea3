/**
 * Where the features of features.ts act on a claim. Every claim command goes through these hooks, in this order.
 *
 * {@link allowedJobs} and {@link endClaim} run for every claim. {@link mayStart} and {@link endPass} run only for the
 * jobs that `isChecked` in claim.ts selects.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { NUMBER_MAX } from "../bound.ts";
import { delayJobs, noteDelayed } from "../lane/delayed-job.ts";
import { chargeJob, endRateLimits, roomUnderLimits } from "../rate-limit/claim-limits.ts";
import { isContinued } from "../rate-limit/continued-job.ts";
import { numberIn } from "../rate-limit/limit.ts";
import { noteRouted, routeJobs } from "../rate-limit/name-limit.ts";
import { type Claim, type Pass, WAITING_ATTEMPTS, WAITING_COST, WAITING_DUE, WAITING_EXPIRES } from "./claim-state.ts";
import { clearDeadlines, expireJobs, noteExpired, noteStart } from "./claim-ttl.ts";
import { RATE_LIMITED_NAMES } from "./features.ts";

/** Returns how many of `want` jobs the queue allows. */
export function allowedJobs(s: Server, claim: Claim, want: number): number {
  const features = claim.features;
  if (features.isPaused || want === 0) return 0;
  const isLimited = features.settings !== false || features.hasCooldowns;
  return features.restrictsClaims && isLimited ? roomUnderLimits(s, claim, want) : want;
}

/**
 * Returns whether a job may start. It writes nothing. A feature that objects either records the job in `pass`, and it
 * leaves its set, or sets `claim.stop` to `JOB_BLOCKED`, and it stays.
 *
 * @cold
 */
export function mayStart(s: Server, claim: Claim, pass: Pass, id: Bytes, job: (Bytes | false)[]): boolean {
  const rates = claim.features.rates;
  const expires = claim.features.hasExpiry ? job[WAITING_EXPIRES] : false;
  const deadline = expires === false ? -1 : numberIn(s, expires, NUMBER_MAX, -1);
  if (deadline >= 0 && deadline <= s.now() && noteExpired(s, claim, pass, id)) return false;
  if (rates !== false && rates[RATE_LIMITED_NAMES] !== false && noteRouted(s, claim, pass, id, job)) return false;
  if (job[WAITING_DUE] !== false && noteDelayed(s, claim, pass, id, job[WAITING_DUE])) return false;
  const attempts = job[WAITING_ATTEMPTS];
  const isRated = rates !== false || claim.laneRate !== false;
  const isCharged = isRated && (attempts === "0" || !isContinued(s, `${claim.base}job:${id}`, attempts));
  if (isCharged && !chargeJob(s, claim, job[WAITING_COST])) return false;
  // Last, so that the TTL keeps running for a job that does not start.
  if (expires !== false) noteStart(s, claim, pass, id, expires, deadline);
  return true;
}

/** Writes what {@link mayStart} recorded, after the jobs have left their set. @cold */
export function endPass(s: Server, claim: Claim, pass: Pass): void {
  if (pass.delayed !== false) delayJobs(s, claim, pass.lane, pass.delayed);
  if (pass.routed !== false) routeJobs(s, claim.base, pass.routed);
  if (pass.started !== false) clearDeadlines(s, claim, pass.started);
  if (pass.expired !== false) expireJobs(s, claim.base, pass.expired);
}

/** Saves what the claim used. Returns the ms until a feature allows more claims, or -1. */
export function endClaim(s: Server, claim: Claim): number {
  return claim.features.rates !== false || claim.features.hasCooldowns ? endRateLimits(s, claim) : -1;
}
