/** What a sweep asks of several structures at once: whether, and when, any of them needs attention. */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import type { Server } from "../server.ts";
import {
  awaitingKey,
  deadlinesKey,
  heldLanesKey,
  implicitLanesKey,
  queueKey,
  restKey,
  signalListKey,
  wakeKey,
} from "./keys.ts";
import { findDueJobs } from "./schedule.ts";

/** Whether a scheduled job or the end of a cooldown is due. */
export function isAnythingDue(s: Server, base: Bytes): boolean {
  if (findDueJobs(s, base, s.now(), 1).length > 0) return true;
  return s.call("ZRANGEBYSCORE", restKey(base), "-inf", s.now(), "LIMIT", 0, 1).length > 0;
}

/** Flags in the result of {@link findUpkeep}. */
const WAITING_PARENTS = 1;
export const IMPLICIT_LANES = 2;

/** Returns {@link WAITING_PARENTS} if parents wait or block lanes, plus {@link IMPLICIT_LANES} if there are any. */
export function findUpkeep(s: Server, base: Bytes): number {
  const implicit = implicitLanesKey(base);
  // `EXISTS` counts a repeated key each time, so one command answers both questions.
  const found = s.call("EXISTS", awaitingKey(base), heldLanesKey(base), implicit, implicit, implicit);
  return found < 3 ? Math.min(WAITING_PARENTS, found) : Math.min(WAITING_PARENTS, found - 3) + IMPLICIT_LANES;
}

/** Returns 1 if a wake-up signal is pending, plus 2 if flow signals are undelivered, plus 4 if jobs have deadlines. */
export function findSignals(s: Server, base: Bytes): number {
  const outbox = signalListKey(base);
  const deadlines = deadlinesKey(base);
  return s.call("EXISTS", wakeKey(base), outbox, outbox, deadlines, deadlines, deadlines, deadlines);
}

/**
 * Milliseconds until a lease, TTL, retention age, delay or cooldown next ends, or with `hasUpkeep` until an implicit
 * lane is due for a check; at most `horizon`.
 */
export function nextDeadlineIn(s: Server, base: Bytes, horizon: number, hasUpkeep: boolean): number {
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
