/**
 * Claims only from `pending` or only from lanes.
 *
 * A lane claim serves the head of the ring. Empty and full lanes are removed so that they cannot block others. The
 * search stops when it finds work, covers the ring or reaches its budget.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { type Claim, claimFrom } from "../claim/claim.ts";
import { pushIfHead } from "../claim/wake.ts";
import { emitIfDrained, findAudience, NO_AUDIENCE } from "../event/event.ts";
import { endRests, restAfter } from "../rate-limit/lane-cooldown.ts";
import { type Gate, openGate, readGate, readLaneRate, spend } from "../rate-limit/limit.ts";
import { countOf } from "../row.ts";
import { laneKey } from "./lane.ts";
import { laneChanged } from "./lane-index.ts";

/** Maximum jobs of one claim. */
export const LANE_JOBS_MAX = 1000;

/** Claim one job from the lane. */
export const ONE_JOB = 1;

/** Claim as many jobs as the lane's weight. */
export const BY_WEIGHT = 0;

/**
 * Serves the lane at the head of the ring; returns whether there was one. `most` is a number of jobs, or `BY_WEIGHT`.
 */
function serveOne(s: Server, claim: Claim, most: number): boolean {
  const call = s.call;
  const base = claim.base;
  const ring = `${base}ring`;
  const group = call("LINDEX", ring, 0);
  if (group === false) return false;
  const key = laneKey(base, group);
  const limit = call("HGET", `${base}glimit`, group);
  const active = countOf(s, call("HGET", `${base}gactive`, group));
  const weight = most === BY_WEIGHT ? Math.max(1, countOf(s, call("HGET", `${base}gweight`, group))) : most;
  const wanted = Math.min(weight, LANE_JOBS_MAX);
  const headroom = limit === false ? LANE_JOBS_MAX + 1 : Math.max(0, s.num(limit) - active);
  const rate = claim.gate.rated ? readLaneRate(s, base, group) : false;
  const left = rate === false ? LANE_JOBS_MAX : rate.left;
  claim.laneRate = rate;
  const looks = claim.looks;
  const got = claimFrom(s, claim, key, group, Math.min(wanted, headroom, left, claim.gate.room));
  if (claim.looks > looks) laneChanged(s, base, group);
  const kept = claim.held ? 1 : 0;
  claim.held = false;
  claim.looks += 1;
  claim.laneRate = false;
  const tired = rate !== false && spend(s, base, claim.gate, rate);
  if (rate !== false && rate.lacks > 0) claim.short = false;
  if (tired || call("ZCARD", key) === 0 || (limit !== false && got + kept >= headroom)) call("LPOP", ring);
  else if (got > 0 || !claim.short) call("LMOVE", ring, ring, "LEFT", "RIGHT");
  return true;
}

/**
 * Wakes a worker if a job that this claim scheduled is now first in the schedule.
 *
 * @cold
 */
function pushIfLate(s: Server, lease: Claim): void {
  for (const id of lease.late) pushIfHead(s, lease.base, id);
}

/**
 * Charges the queue's rate limit, and wakes a worker to time any new cooldown.
 *
 * @cold
 */
export function endLimited(s: Server, lease: Claim): void {
  const gate = lease.gate;
  if (gate.rate !== false) spend(s, lease.base, gate, gate.rate);
  restAfter(s, lease.base, gate.rested);
}

/**
 * Reads the settings that affect a plain claim and returns what the limits allow.
 *
 * @cold
 */
function lookAround(s: Server, lease: Claim, want: number): Gate {
  const call = s.call;
  const base = lease.base;
  lease.audience = findAudience(s, base);
  lease.tokens = call("ZCARD", `${base}tokens`);
  lease.timed = call("ZCARD", `${base}ttl`);
  if (call("EXISTS", `${base}meta`, `${base}rest`, `${base}rate`) === 0) return openGate(want);
  return readGate(s, base, want);
}

/** How much a plain claim may take. One read detects a queue without settings. */
export function gateOf(s: Server, claim: Claim, want: number): Gate {
  const base = claim.base;
  claim.audience = NO_AUDIENCE;
  const found = s.call(
    "EXISTS",
    `${base}meta`,
    `${base}rest`,
    `${base}rate`,
    `${base}tokens`,
    `${base}ttl`,
    `${base}listeners`,
  );
  return found === 0 ? openGate(want) : lookAround(s, claim, want);
}

/** Claims jobs from `pending`, within the queue's limits. */
export function claimFlat(s: Server, claim: Claim, gate: Gate, pending: Bytes): void {
  s.call("ZCARD", claim.active);
  claim.gate = gate;
  if (gate.room > 0) claimFrom(s, claim, pending, "", gate.room);
  if (gate.limited) endLimited(s, claim);
  if (claim.audience !== NO_AUDIENCE) emitIfDrained(s, claim.base, claim.taken);
}

/** Claims from the first lane on the ring that has a claimable job, within the queue's limits. */
export function claimLane(s: Server, claim: Claim, gate: Gate, most: number): void {
  const call = s.call;
  claim.gate = gate;
  call("ZCARD", claim.active);
  call("HGET", `${claim.base}gactive`, "");
  if (gate.limited) endRests(s, claim.base);
  let turns = gate.room > 0 ? call("LLEN", `${claim.base}ring`) : 0;
  while (turns > 0 && claim.taken === 0 && !claim.full && !claim.short && claim.looks < LANE_JOBS_MAX) {
    turns = serveOne(s, claim, most) ? turns - 1 : 0;
  }
  if (gate.limited) endLimited(s, claim);
  if (claim.late.length > 0) pushIfLate(s, claim);
  if (claim.audience !== NO_AUDIENCE) emitIfDrained(s, claim.base, claim.taken);
}

/** The claimed jobs as (id, payload, token, lane). */
export function laneJobs(claim: Claim): (Bytes | number)[][] {
  const out: (Bytes | number)[][] = [];
  const jobs = claim.jobs;
  const stop = jobs.length;
  for (let i = 0; i < stop; i += 8) out[out.length] = [jobs[i], jobs[i + 2], jobs[i + 1], jobs[i + 5]];
  return out;
}
