/**
 * `SWEEP`: recovers stalled jobs and enforces TTLs and retention age limits.
 *
 * Wakes a worker whenever the queue is claimable, which covers other producers and lost signals. It also does so when a
 * job is due in an unpaused queue, since the worker with the timer may have died. An idle worker can therefore sweep
 * instead of polling.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSweep } from "../check/job/sweep.generated.ts";
import { NUMBER_MAX } from "../logic/bound.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { endUntimely, findUntimely } from "../logic/claim/ttl.ts";
import { push, pushIfClaimable } from "../logic/claim/wake.ts";
import { hasLaneToCheck } from "../logic/deduplication/exclusive-lane.ts";
import { deadPolicy, dropExpired, findExpired } from "../logic/finish/retention.ts";
import { endRewoundCooldowns } from "../logic/rate-limit/clock-correction.ts";
import { takeBack } from "../logic/retry/stalled.ts";
import type { Server, TransitionReply } from "../server.ts";
import {
  awaitingKey,
  cronKey,
  heldLanesKey,
  implicitLanesKey,
  outboxKey,
  queueKey,
  repeatsKey,
  restKey,
  scheduleKey,
  ttlKey,
  wakeKey,
} from "../store/keys.ts";
import { hasLaneIndex, reviewIndexExpiry } from "../store/lanes/lane-index.ts";
import { repeatIn } from "../store/schedulers.ts";

/** Whether a scheduled job or the end of a cooldown is due. */
function isDue(s: Server, base: Bytes): boolean {
  const call = s.call;
  if (call("ZRANGEBYSCORE", scheduleKey(base), "-inf", s.now(), "LIMIT", 0, 1).length > 0) return true;
  return call("ZRANGEBYSCORE", restKey(base), "-inf", s.now(), "LIMIT", 0, 1).length > 0;
}

/** How much of `limit` expired leases use first. Counted only if other work needs the remainder. */
function stalledCount(s: Server, active: Bytes, base: Bytes, limit: number): number {
  if (s.call("ZCARD", ttlKey(base)) === 0) return limit;
  return Math.min(limit, s.call("ZCOUNT", active, "-inf", s.now()));
}

/** Returns 1 if parents wait or lanes are held, plus 2 if implicit lanes are due for a check. */
function upkeepOf(s: Server, base: Bytes): number {
  const implicit = implicitLanesKey(base);
  // `EXISTS` counts a repeated key each time.
  const found = s.call("EXISTS", awaitingKey(base), heldLanesKey(base), implicit, implicit, implicit);
  if (found < 3) return Math.min(1, found);
  return Math.min(1, found - 3) + (hasLaneToCheck(s, base) ? 2 : 0);
}

/**
 * Milliseconds until a lease, TTL, retention age, delay or cooldown next ends, or with `hasUpkeep` until an implicit
 * lane is due for a check; at most `horizon`.
 */
function nextDeadlineIn(s: Server, base: Bytes, horizon: number, hasUpkeep: boolean): number {
  let least = horizon;
  const sets: Bytes[] = ["active", "ttl", "expiry", "schedule", "rest"];
  if (hasUpkeep) sets[sets.length] = "gimplicit";
  const until = Math.min(s.now() + horizon, NUMBER_MAX);
  for (const set of sets) {
    const head = s.call("ZRANGE", queueKey(base, set), 0, until, "BYSCORE", "LIMIT", 0, 1, "WITHSCORES");
    if (head.length > 0) least = Math.min(least, s.scaled(head[1], 1) - s.now());
  }
  return Math.max(0, least);
}

/**
 * Keys: active, pending, dead, base. Arguments: max_stalled, limit, optionally dead_n, dead_ms and result_ms. Returns
 * the recovered IDs and the dead IDs. With the retention arguments, it also returns:
 *
 * - the number of expired retained jobs examined, within the limit
 * - the number of leases dropped because their job was missing or not active
 * - whether a wake-up signal is pending, which tells polling clients that there may be work
 * - the IDs of jobs whose TTL expired
 * - the number of `ttl` entries examined
 * - whether the outbox has undelivered signals
 * - the time until the next scheduler is due, or -1
 *
 * With the additional argument horizon_ms, it also returns the time until the next deadline. With `upkeep`, it
 * also returns {@link upkeepOf}.
 */
export function sweep(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSweep(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  return sweepQueue(s, keys, args, NUMBER_MAX);
}

/** Runs a validated `SWEEP` that examines at most `timedMax` entries of `ttl`. */
export function sweepQueue(s: Server, keys: Bytes[], args: Bytes[], timedMax: number): TransitionReply {
  const base = keys[3];
  const wake = wakeKey(base);
  const open = isOpen(s, base);
  const limit = s.num(args[1]);
  const due = isDue(s, base);
  const upkeep = args.length > 6 ? upkeepOf(s, base) : 0;
  const hasCooldowns = args.length > 2 && s.call("ZCARD", restKey(base)) > 0;
  const repeats = args.length > 2 && s.call("EXISTS", repeatsKey(base), cronKey(base)) > 0 ? repeatIn(s, base) : -1;
  const expired = findExpired(s, base, args.length > 2 ? limit : 0);
  const policy = deadPolicy(s, args, 2);
  const timed = args.length > 2 ? Math.min(timedMax, limit - stalledCount(s, keys[0], base, limit)) : 0;
  const untimely = findUntimely(s, base, timed, policy);
  const expiredLeases = takeBack(s, keys[0], base, s.num(args[0]), limit, policy);
  const overdue = endUntimely(s, base, untimely, policy);
  const isRewound = hasCooldowns && endRewoundCooldowns(s, base);
  if (open && (due || isRewound)) push(s, wake);
  else pushIfClaimable(s, base, open);
  if (hasLaneIndex(s, base)) reviewIndexExpiry(s, base);
  if (args.length === 2) return [expiredLeases.recovered, expiredLeases.dead];
  const scanned = expiredLeases.recovered.length + expiredLeases.dead.length + expiredLeases.dropped;
  const gone = dropExpired(s, base, expired, limit - scanned - untimely.ids.length);
  const outbox = outboxKey(base);
  const found = s.call("EXISTS", wake, outbox, outbox);
  const signals = found >= 2 ? 1 : 0;
  const tokens = found - signals * 2;
  const scans = untimely.ids.length;
  const reply: TransitionReply[] = [
    expiredLeases.recovered,
    expiredLeases.dead,
    gone,
    expiredLeases.dropped,
    tokens,
    overdue,
    scans,
    signals,
    repeats,
  ];
  if (args.length > 5) reply[9] = nextDeadlineIn(s, base, s.num(args[5]), args.length > 6);
  if (args.length > 6) reply[10] = upkeep;
  return reply;
}
