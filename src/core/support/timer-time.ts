/**
 * The time by which late timers are measured. A late timer shows a *stall*: the event loop was blocked, or the process
 * was paused or throttled.
 */

import type { Clock } from "../engine/ports.ts";

/** What EchoMQ's own clocks add to {@link Clock}. A user's clock needs neither member. */
export interface OwnClock extends Clock {
  /** Ms since an arbitrary start. Setting the date does not change it. */
  elapsedMs?(): number;
  /** Whether a test moves the time, so that no timer is ever late. */
  readonly isExact?: boolean;
}

/** Returns a time in ms of which only differences are meaningful. */
export function timerTime(clock: OwnClock): number {
  return clock.elapsedMs?.() ?? clock.now();
}

/** False on virtual time and under fake timers. Tests advance those by fixed times, so stall handling is off there. */
export function canStall(clock: OwnClock): boolean {
  return clock.isExact !== true;
}
