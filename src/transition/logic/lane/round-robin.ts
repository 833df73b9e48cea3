/**
 * Weighted round-robin across lanes. `pending` counts as one more lane.
 *
 * A turn is weight x share jobs. The call that starts a round sets share to max(1, floor(want / lanes)), so one call
 * visits each lane about once. For fairness, the share is fixed for the round. Empty and full lanes are skipped.
 *
 * The `cursor` hash stores `passed` (lanes served), `credit` (jobs left in this turn, negative for `pending`) and
 * `share`. It is used only while the ring has lanes. Other implementations would drop a marker in the ring itself.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { type Claim, claimFrom } from "../claim/claim.ts";
import { isLaneForOthers, type Routing, startRouting } from "../claim/routing.ts";
import { push } from "../claim/wake.ts";
import { readLaneRate, spend } from "../rate-limit/limit.ts";
import { countOf } from "../row.ts";
import { laneKey } from "./lane.ts";
import { hasLaneIndex, indexLane } from "./lane-index.ts";

/** The most lanes in a row that one claim skips because their next jobs are for other workers. */
const SKIPS_MAX = 500;

/** The round-robin position during one call. */
interface Round {
  lanes: number;
  passed: number;
  credit: number;
  /** Jobs in one turn of a lane of weight 1; 0 before a round has begun. */
  share: number;
  readonly isIndexed: boolean;
}

/** Sizes a new round's share so that the call visits each lane and `pending` about once. */
function shareOf(want: number, lanes: number, flat: number): number {
  return Math.max(1, Math.floor(want / Math.max(1, lanes + (flat > 0 ? 1 : 0))));
}

/** The round is complete. The next claim sets a new share. */
function endRound(round: Round): void {
  round.passed = 0;
  round.credit = 0;
  round.share = 0;
}

/** Serves the lane at the head of the ring and returns the number of jobs claimed. */
function serveHead(s: Server, claim: Claim, round: Round, room: number): number {
  const call = s.call;
  const base = claim.base;
  const ring = `${base}ring`;
  const group = call("LINDEX", ring, 0);
  if (group === false) {
    round.lanes = 0;
    return 0;
  }
  const key = laneKey(base, group);
  const weight = call("HGET", `${base}gweight`, group);
  const limit = call("HGET", `${base}glimit`, group);
  const active = countOf(s, call("HGET", `${base}gactive`, group));
  const turn = round.share * (weight === false ? 1 : Math.max(1, s.num(weight)));
  const rest = round.credit > 0 ? Math.min(round.credit, turn) : turn;
  const headroom = limit === false ? room : Math.max(0, s.num(limit) - active);
  const rate = claim.gate.rated ? readLaneRate(s, base, group) : false;
  const left = rate === false ? room : rate.left;
  claim.laneRate = rate;
  const looks = claim.looks;
  const got = claimFrom(s, claim, key, group, Math.min(rest, room, headroom, left));
  if (round.isIndexed && claim.looks > looks) indexLane(s, base, group);
  claim.looks += 1;
  // A job that moved to the schedule and blocks its lane counts as active.
  const kept = claim.held ? 1 : 0;
  claim.held = false;
  claim.laneRate = false;
  const tired = rate !== false && spend(s, base, claim.gate, rate);
  // If only this lane is rate-limited, others can still be served.
  if (rate !== false && rate.lacks > 0) claim.short = false;
  if (tired || (limit !== false && got + kept >= headroom) || call("ZCARD", key) === 0) {
    call("LPOP", ring);
    round.lanes -= 1;
    round.credit = 0;
  } else if (got >= rest || kept > 0) {
    call("LMOVE", ring, ring, "LEFT", "RIGHT");
    round.passed += 1;
    round.credit = 0;
  } else {
    round.credit = rest - got;
  }
  return got;
}

/** Serves `pending`, which is last in a round, and returns the number of jobs claimed. */
function serveFlat(s: Server, claim: Claim, round: Round, room: number): number {
  const rest = round.credit < 0 ? Math.min(-round.credit, round.share) : round.share;
  const got = claimFrom(s, claim, `${claim.base}pending`, "", Math.min(rest, room));
  if (got >= rest || got < room) endRound(round);
  else round.credit = got - rest;
  claim.looks += 1;
  return got;
}

/** Skips the lane at the head of the ring if its next job is for other workers. Returns whether it did. */
function skipHead(s: Server, routing: Routing, round: Round, skipped: Bytes[]): boolean {
  const ring = `${routing.base}ring`;
  const group = s.call("LINDEX", ring, 0);
  if (group === false || !isLaneForOthers(s, routing, group)) return false;
  // The trim changes nothing, but a full server accepts the move only after a write that cannot grow.
  s.call("LTRIM", ring, 0, -1);
  s.call("LMOVE", ring, ring, "LEFT", "RIGHT");
  skipped[skipped.length] = group;
  round.passed += 1;
  round.credit = 0;
  return true;
}

/** Returns skipped lanes to the head of the ring, because they have not had their turn. */
function restoreSkipped(s: Server, ring: Bytes, skipped: Bytes[]): void {
  for (let i = skipped.length - 1; i >= 0; i -= 1) {
    if (s.call("LREM", ring, -1, skipped[i]) === 1) s.call("LPUSH", ring, skipped[i]);
  }
}

/** Saves the cursor if it changed. */
function keepPlace(s: Server, base: Bytes, round: Round, stored: (Bytes | false)[]): void {
  const cursor = `${base}cursor`;
  const isSame = stored[2] !== false && s.num(stored[2]) === round.share && countOf(s, stored[0]) === round.passed;
  if (round.lanes <= 0) s.call("DEL", cursor);
  else if (!isSame || countOf(s, stored[1]) !== round.credit) {
    s.call("HSET", cursor, "passed", round.passed, "credit", round.credit, "share", round.share);
  }
}

/** Claims up to `want` jobs round-robin, until it has enough, has visited every lane or reaches its budget. */
export function claimRound(s: Server, claim: Claim, want: number): void {
  const call = s.call;
  const base = claim.base;
  const pending = `${base}pending`;
  const lanes = call("LLEN", `${base}ring`);
  if (lanes === 0) {
    claimFrom(s, claim, pending, "", want);
    return;
  }
  let flat = call("ZCARD", pending);
  const place = call("HMGET", `${base}cursor`, "passed", "credit", "share");
  const round: Round = {
    lanes,
    passed: countOf(s, place[0]),
    credit: countOf(s, place[1]),
    share: countOf(s, place[2]),
    isIndexed: hasLaneIndex(s, base),
  };
  const routing = startRouting(s, base, claim.worker);
  const hasMovedJobs = claim.looks > 0;
  const skipped: Bytes[] = [];
  let skips = 0;
  let taken = 0;
  while (taken < want && !claim.full && !claim.short && (flat > 0 || skips < Math.min(round.lanes, SKIPS_MAX))) {
    const room = want - taken;
    const isPast = round.credit < 0 || round.passed >= round.lanes || skips >= Math.min(round.lanes, SKIPS_MAX);
    if (isPast && flat === 0) endRound(round);
    if (round.share === 0) round.share = shareOf(want, round.lanes, flat);
    if (isPast && flat > 0) {
      taken += serveFlat(s, claim, round, room);
      flat = call("ZCARD", pending);
    } else if (routing.own !== "" && skipHead(s, routing, round, skipped)) {
      skips += 1;
      claim.looks += 1;
    } else {
      skips = 0;
      taken += serveHead(s, claim, round, room);
    }
    if (claim.looks >= 1000) claim.full = true;
  }
  // After too many skips the ring stays rotated, so that the next claim looks further.
  if (skips < SKIPS_MAX) restoreSkipped(s, `${base}ring`, skipped);
  // An idle turn sends no signal: workers without a handler would pass it around forever.
  if (skipped.length > 0 && hasMovedJobs) push(s, `${base}wake`);
  keepPlace(s, base, round, place);
}
