/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { readFields } from "../../store/jobs/job.ts";
import type { Claim } from "../claim-state/claim-state.ts";
import type { Features } from "../claim-state/features.generated.ts";
import {
  META_CONCURRENCY,
  META_TENANCY,
  WAITING_ALIAS,
  WAITING_COST,
  WAITING_DEFERRED,
  WAITING_DUE,
  WAITING_EXPIRES,
  WAITING_STALLED,
} from "../claim-state/features.generated.ts";
import type { Pass } from "../claim-state/pass.generated.ts";
import { chargeJob, roomUnderRate, saveQueueUsage } from "../rate-limit/claim-limits.ts";
import { roomUnderCeiling } from "../rate-limit/concurrency-limit.ts";
import { untilCooldownEnds } from "../rate-limit/lane-cooldown.ts";
import { noteRouted, routeJobs } from "../rate-limit/name-limit.ts";
import { chargeNameRate, holdForNameRate, saveNameRates } from "../rate-limit/name-rate.ts";
import { roomAfterCooldown } from "../rate-limit/queue-cooldown.ts";
import { emitActive, noteAlias } from "./claim-event.ts";
import { endTtls, holdExpired, noteStart } from "./claim-ttl.ts";
import { delayJobs, noteDelayed } from "./delayed-job.ts";
import { holdHalted, untilHaltEnds } from "./halted-job.ts";
import { roomWhilePaused } from "./pause.ts";
import { recallTokens } from "./recall-tokens.ts";

/** In place of a width: only the last feature's fields are needed. */
const LAST_ONLY = 0;

/** Returns how many fields of each job the features in use need. */
export function jobWidth(claim: Claim, pass: Pass): number {
  const features = claim.features;
  if (pass.lane !== "")
    return features.audience !== 0 || features.hasExpiry || features.rates !== false || claim.laneRate !== false
      ? 12
      : LAST_ONLY;
  if (features.rates !== false || claim.laneRate !== false) return 9;
  if (features.hasExpiry) return 8;
  if (features.audience !== 0) return 7;
  return 6;
}

/** Reads a waiting job. Every claim command reads its jobs here. */
export function readJob(s: Server, claim: Claim, row: Bytes, width: number): (Bytes | false)[] {
  if (claim.isPrefetch) {
    if (claim.isLongWindow) {
      if (width === LAST_ONLY)
        return readFields(s, row, [
          "state",
          "attempts",
          "payload",
          "name",
          "opts",
          "group",
          "priority",
          "dedup",
          "cost",
          "due",
          "stalled",
          "deferred",
          "wait",
          "parent",
        ]);
      return readFields(s, row, [
        "state",
        "attempts",
        "payload",
        "name",
        "opts",
        "group",
        "priority",
        "dedup",
        "wait",
        "parent",
      ]);
    }
    if (width === LAST_ONLY)
      return readFields(s, row, [
        "state",
        "attempts",
        "payload",
        "name",
        "opts",
        "group",
        "priority",
        "dedup",
        "cost",
        "due",
        "stalled",
        "deferred",
      ]);
    if (claim.queueRate === false)
      return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group", "priority", "dedup"]);
    return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group", "priority", "dedup", "cost"]);
  }
  if (width === 6) return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group"]);
  if (width === 7) return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group", "alias"]);
  if (width === 8)
    return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group", "alias", "expires"]);
  if (width === 9)
    return readFields(s, row, ["state", "attempts", "payload", "name", "opts", "group", "alias", "expires", "cost"]);
  if (width !== LAST_ONLY)
    return readFields(s, row, [
      "state",
      "attempts",
      "payload",
      "name",
      "opts",
      "group",
      "alias",
      "expires",
      "cost",
      "due",
      "stalled",
      "deferred",
    ]);
  const job = readFields(s, row, [
    "state",
    "attempts",
    "payload",
    "name",
    "opts",
    "group",
    "due",
    "stalled",
    "deferred",
  ]);
  // Its fields arrive at the positions of the skipped ones.
  const field0 = job[WAITING_ALIAS];
  const field1 = job[WAITING_EXPIRES];
  const field2 = job[WAITING_COST];
  job[WAITING_DUE] = field0;
  job[WAITING_STALLED] = field1;
  job[WAITING_DEFERRED] = field2;
  return job;
}

/** Returns how many of `most` jobs the queue allows. */
export function allowedJobs(s: Server, claim: Claim, most: number): number {
  const features = claim.features;
  if (!features.restrictsClaims) return most;
  let want = most;
  if (features.isPaused && want > 0) want = roomWhilePaused();
  if (features.hasCooldowns && want > 0) want = roomAfterCooldown(s, claim, want);
  if (features.settings !== false && features.settings[META_CONCURRENCY] !== false && want > 0)
    want = roomUnderCeiling(s, claim, want);
  if ((features.rates !== false || claim.laneRate !== false) && want > 0) want = roomUnderRate(s, claim, want);
  return want;
}

/** Whether the jobs of a pass must go through {@link mayStart}. */
export function checksJobs(claim: Claim, pass: Pass): boolean {
  const features = claim.features;
  return (
    features.hasExpiry || features.rates !== false || pass.lane !== "" || features.hasHalts || claim.laneRate !== false
  );
}

/** Returns whether a job may start. @cold */
export function mayStart(s: Server, claim: Claim, pass: Pass, id: Bytes, job: (Bytes | false)[]): boolean {
  const features = claim.features;
  if (features.hasExpiry && holdExpired(s, claim, pass, id, job)) return false;
  if (features.rates !== false && noteRouted(s, claim, pass, id, job)) return false;
  if (pass.lane !== "" && noteDelayed(s, claim, pass, id, job)) return false;
  if (features.hasHalts && holdHalted(s, claim, pass, id)) return false;
  if (features.rates !== false && holdForNameRate(s, claim, pass, id, job)) return false;
  if ((features.rates !== false || claim.laneRate !== false) && !chargeJob(s, claim, id, job)) return false;
  return true;
}

/** Notes a job that starts. */
export function startJob(s: Server, claim: Claim, pass: Pass, id: Bytes, job: (Bytes | false)[]): void {
  const features = claim.features;
  if (features.audience !== 0) noteAlias(claim, pass, job);
  if (features.hasExpiry) noteStart(s, claim, pass, id, job);
  if (features.rates !== false) chargeNameRate(pass);
}

/** Runs before jobs leave their set. */
export function beforeRemoval(s: Server, claim: Claim, pass: Pass): void {
  const features = claim.features;
  if (features.audience !== 0) emitActive(s, claim, pass);
}

/** Runs before jobs are leased. */
export function beforeLease(s: Server, claim: Claim, pass: Pass): void {
  const features = claim.features;
  if (features.hasTokens) recallTokens(s, claim, pass);
}

/** Writes what the job hooks recorded. */
export function endPass(s: Server, claim: Claim, pass: Pass): void {
  const features = claim.features;
  if (features.rates !== false) saveNameRates(s, claim, pass);
  if (pass.lane !== "") delayJobs(s, claim, pass);
  if (features.rates !== false) routeJobs(s, claim, pass);
  if (features.hasExpiry) endTtls(s, claim, pass);
}

/** Saves what the claim used. Returns the ms until a feature allows more claims, or -1. */
export function endClaim(s: Server, claim: Claim): number {
  const features = claim.features;
  let wait = -1;
  if (features.hasHalts) {
    const ms = untilHaltEnds(s, claim);
    if (ms >= 0 && (wait < 0 || ms < wait)) wait = ms;
  }
  if (features.rates !== false || claim.laneRate !== false) {
    const ms = saveQueueUsage(s, claim);
    if (ms >= 0 && (wait < 0 || ms < wait)) wait = ms;
  }
  if (features.hasCooldowns) {
    const ms = untilCooldownEnds(s, claim);
    if (ms >= 0 && (wait < 0 || ms < wait)) wait = ms;
  }
  return wait;
}

/** Whether a feature in use forbids prefetch. */
export function deniesPrefetch(features: Features): boolean {
  return features.restrictsClaims || features.hasOrder || features.audience !== 0;
}

/** Whether a feature in use forbids prefetch from lanes. */
export function deniesLanePrefetch(claim: Claim): boolean {
  const features = claim.features;
  return (
    features.isPaused ||
    features.hasOrder ||
    (features.settings !== false && features.settings[META_TENANCY] !== false) ||
    features.audience !== 0 ||
    features.hasExpiry ||
    (features.settings !== false && features.settings[META_CONCURRENCY] !== false) ||
    features.rates !== false ||
    claim.laneRate !== false ||
    features.hasHalts
  );
}

/** Whether a feature in use forbids the shortcut of `CYCLE`. */
export function deniesTakeFresh(features: Features): boolean {
  return features.restrictsClaims || features.hasTokens;
}
