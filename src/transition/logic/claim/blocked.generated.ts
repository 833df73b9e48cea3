/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { isOpen } from "../../store/settings.ts";
import { isAtCeiling } from "../rate-limit/concurrency-limit.ts";
import { isCoolingDown } from "../rate-limit/queue-cooldown.ts";

/** What its `other` key adds to {@link countSettings}, which is more than all the rest together. */
export const OTHER_KEY_COUNT = 3;

/** Counts `meta` and the keys that can block the queue, and checks for one other key in the same command. */
export function countSettings(s: Server, base: Bytes, other: Bytes): number {
  return s.call("EXISTS", `${base}meta`, `${base}rest`, other, other, other);
}

/** Whether {@link isLimited} can be true. */
export function mayBeLimited(s: Server, base: Bytes): boolean {
  return s.call("EXISTS", `${base}meta`, `${base}rest`) > 0;
}

/** Whether a feature other than the pause blocks all claims. It may run after writes. */
export function isLimited(s: Server, base: Bytes): boolean {
  if (isCoolingDown(s, base)) return true;
  const value0 = s.call("HGET", `${base}meta`, "concurrency");
  if (value0 !== false && isAtCeiling(s, base, value0)) return true;
  return false;
}

/** Whether a queue with settings needs a wake-up signal: it has none, and is neither paused nor limited. */
export function needsSignal(s: Server, base: Bytes, wake: Bytes): boolean {
  const found = s.call("EXISTS", wake, wake, `${base}rest`);
  if (found > 1 || !isOpen(s, base)) return false;
  if (found > 0) return !isLimited(s, base);
  const value0 = s.call("HGET", `${base}meta`, "concurrency");
  if (value0 !== false && isAtCeiling(s, base, value0)) return false;
  return true;
}
