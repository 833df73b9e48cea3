/**
 * `TURN`: atomically acknowledges, promotes and claims jobs. This is the worker's hot path.
 *
 * Acknowledgements come first, so the capacity they free can be claimed. A registering worker learns whether it is
 * paused, and if so claims nothing. Another worker is woken if claimable jobs may remain.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkTurn } from "../check/job/turn.generated.ts";
import { NUMBER_MAX } from "../logic/bound.ts";
import { type Claim, startClaim } from "../logic/claim/claim.ts";
import { prefetch } from "../logic/claim/prefetch.ts";
import { notePresence, PRESENCE_WIDTH } from "../logic/claim/presence.ts";
import { promoteDue } from "../logic/claim/promote-due.ts";
import { reserveSuspects } from "../logic/claim/reservation.ts";
import { isOpen, push, pushIfClaimable } from "../logic/claim/wake.ts";
import { emitIfDrained, LIVE_ONLY, NO_AUDIENCE, readAudience } from "../logic/event/event.ts";
import type { Settled } from "../logic/finish/settled.ts";
import { settleAll } from "../logic/finish/settlements.ts";
import { claimRound } from "../logic/lane/round-robin.ts";
import { plainTurn } from "../logic/plain/plain-turn.ts";
import { endRests, restAfter } from "../logic/rate-limit/lane-cooldown.ts";
import { openGate, readGate, spend } from "../logic/rate-limit/limit.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Maximum due jobs promoted per call. */
const PROMOTE_MAX = 100;

/** The combined limit on acknowledgements, members examined and claims per call. */
const UNITS_MAX = 1000;

function isAmong(ids: Bytes[], id: Bytes): boolean {
  for (const one of ids) if (one === id) return true;
  return false;
}

/** Returns the ms until the first scheduled job is due, or -1. Wakes a worker if this call scheduled that job. */
function dueAfter(s: Server, head: Bytes[], wake: Bytes, scheduled: Bytes[], late: Bytes[]): number {
  if (head.length === 0) return -1;
  if (isAmong(scheduled, head[0]) || isAmong(late, head[0])) push(s, wake);
  return Math.max(0, Math.min(s.num(head[1]), NUMBER_MAX) - s.now());
}

/**
 * Milliseconds until a scheduled job is due or a cooldown ends; -1 for neither.
 *
 * @cold
 */
function endLimited(s: Server, taken: Claim, due: number): number {
  const gate = taken.gate;
  const rests = restAfter(s, taken.base, gate.rested);
  if (rests < 0) return due;
  return due < 0 ? rests : Math.min(due, rests);
}

/** Reserves the claims of crash suspects and builds the reply. Only a caller that sent `p` gets the prefetch state. */
function replyOf(
  s: Server,
  settled: Settled,
  taken: Claim,
  due: number,
  moved: number,
  granted: number,
): TransitionReply[] {
  if (settled.ahead < 0) return [settled.exceptions, due, moved, taken.jobs];
  if (settled.suspectAt > 0 && taken.stalled.length > 0)
    reserveSuspects(s, taken.base, taken.stalled, settled.suspectAt);
  return [settled.exceptions, due, moved, taken.jobs, -1, granted];
}

/** Promotes due jobs, claims round-robin and computes the next poll time. */
function goRound(
  s: Server,
  keys: Bytes[],
  settled: Settled,
  taken: Claim,
  want: number,
  open: boolean,
  wasSet: boolean,
): TransitionReply[] {
  const base = keys[4];
  const isSet = wasSet || settled.rested;
  const before = s.call("ZRANGE", keys[2], 0, 0, "WITHSCORES");
  const isEarly = before.length === 0 || s.num(before[1]) > s.now();
  const promoted = promoteDue(s, keys[2], base, isEarly ? 0 : PROMOTE_MAX, UNITS_MAX - settled.count);
  const back = isSet ? endRests(s, base) : 0;
  taken.looks += promoted.looks + back;
  const gate = isSet ? readGate(s, base, want) : openGate(want);
  taken.gate = gate;
  if (gate.room > 0) claimRound(s, taken, gate.room);
  const granted = prefetch(s, taken, want, settled.ahead);
  if (gate.rate !== false && gate.rate.spent + gate.rate.lacks > 0) spend(s, base, gate, gate.rate);
  if (settled.rested) gate.rested[gate.rested.length] = "";
  const isUnchanged = isEarly && taken.late.length + taken.overdue === 0;
  const head = isUnchanged ? before : s.call("ZRANGE", keys[2], 0, 0, "WITHSCORES");
  const due = dueAfter(s, head, keys[3], settled.scheduled, taken.late);
  pushIfClaimable(s, base, open && (taken.full || taken.sorted > 0 || taken.taken >= gate.room));
  const next = gate.limited ? endLimited(s, taken, due) : due;
  return replyOf(s, settled, taken, next, promoted.moved + back, granted);
}

/** Type-checks the keys of the features in use. Returns whether the queue may have settings or limits. */
function readFeatures(s: Server, base: Bytes, taken: Claim): boolean {
  const call = s.call;
  taken.tokens = call("ZCARD", `${base}tokens`);
  taken.timed = call("ZCARD", `${base}ttl`);
  call("ZCARD", `${base}schedule`);
  if (call("EXISTS", `${base}meta`, `${base}rest`, `${base}rate`) === 0) return false;
  call("ZCARD", `${base}rest`);
  call("HLEN", `${base}rate`);
  return true;
}

/**
 * Runs any validated `TURN`.
 *
 * @fallback
 */
export function generalTurn(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply[] {
  const call = s.call;
  const base = keys[4];
  let want = s.num(args[2]);
  const taken = startClaim(base, keys[1], args[0], s.num(args[1]));
  // Type-check before the first write.
  call("ZCARD", keys[0]);
  call("ZCARD", keys[1]);
  const found = call(
    "EXISTS",
    `${base}meta`,
    `${base}rest`,
    `${base}rate`,
    `${base}tokens`,
    `${base}ttl`,
    `${base}listeners`,
    keys[2],
  );
  const level = found === 0 ? NO_AUDIENCE : readAudience(s, base);
  const isSet = found > (level === NO_AUDIENCE ? 0 : 1) && readFeatures(s, base, taken);
  // The event stream is a setting.
  const audience = level === NO_AUDIENCE || isSet ? level : level + LIVE_ONLY;
  taken.audience = audience;
  const open = !isSet || isOpen(s, base);
  let from = 3;
  let leaves = false;
  let presence = -1;
  if (args.length > 3 && args[3] === "w") {
    presence = notePresence(s, base, args[0], args, 3);
    if (presence === 1) want = 0;
    from += PRESENCE_WIDTH;
    leaves = args[6] === "0";
  }
  const settled = settleAll(s, base, args, from, !isSet, audience);
  taken.looks = settled.count;
  // Callers without a `p` run keep the job hash of 0.1.0.
  taken.stamps = settled.ahead >= 0;
  if (presence === 1) settled.ahead = Math.min(settled.ahead, 0);
  const reply: TransitionReply[] = goRound(s, keys, settled, taken, want, open, isSet);
  if (audience !== NO_AUDIENCE) emitIfDrained(s, base, taken.taken);
  // This worker may have held the schedule timer, so wake another to take over.
  if (leaves && call("EXISTS", keys[2]) === 1) push(s, keys[3]);
  if (presence >= 0) reply[4] = presence;
  return reply;
}

/** Keys: pending, active, schedule, wake, base. Arguments: worker, lease_ms, want, presence, settlements. */
export function turn(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkTurn(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const reply = plainTurn(s, keys, args);
  return reply === false ? generalTurn(s, keys, args) : reply;
}
