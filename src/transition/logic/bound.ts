/**
 * Limits for transitions. Those of values match the argument limits in `spec/`.
 */

import type { Server } from "../server.ts";

/** 2^53 - 1, the largest safe integer score. It bounds times, durations and counters. */
export const NUMBER_MAX = 9007199254740991;

/** Returns now plus a delay, capped at the largest timestamp. */
export function dueIn(s: Server, ms: number): number {
  return Math.min(s.now() + ms, NUMBER_MAX);
}

/** Maximum values that are spread into one command, well below Lua's unpack limit. */
export const SPREAD_MAX = 400;

/** The largest priority: 2^21. */
export const PRIORITY_MAX = 2097152;
