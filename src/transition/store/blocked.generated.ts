/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { layout } from "../layout.ts";
import { isAtCeiling } from "../logic/rate-limit/concurrency-limit.ts";
import { isCoolingDown } from "../logic/rate-limit/queue-cooldown.ts";
import type { Server } from "../server.ts";
import { queueKey } from "./keys.ts";
import { readSetting } from "./settings.ts";

/** What event subscribers add to {@link countSettings}, which is more than all the rest together. */
export const LISTENERS_WEIGHT = 5;

/** Whether a count of {@link countSettings} may include the mark of a backlog of history. */
export function mayBeBehind(found: number): boolean {
  return (found >= LISTENERS_WEIGHT ? found - LISTENERS_WEIGHT : found) >= 2;
}

/** Counts `meta` and the keys that can block claims or adds, and checks for event subscribers in the same command. */
export function countSettings(s: Server, base: Bytes): number {
  const listeners = queueKey(base, "listeners");
  const behind = queueKey(base, "past:behind");
  return s.call(
    "EXISTS",
    queueKey(base, "meta"),
    queueKey(base, "rest"),
    behind,
    behind,
    listeners,
    listeners,
    listeners,
    listeners,
    listeners,
  );
}

/** Whether {@link isLimited} can be true. */
export function mayBeLimited(s: Server, base: Bytes): boolean {
  return s.call("EXISTS", queueKey(base, "meta"), queueKey(base, "rest")) > 0;
}

/** Whether a feature other than the pause blocks all claims. It may run after writes. */
export function isLimited(s: Server, base: Bytes): boolean {
  if (isCoolingDown(s, base)) return true;
  const value0 = readSetting(s, base, "concurrency");
  if (value0 !== false && isAtCeiling(s, base, value0)) return true;
  return false;
}

/** The fields of `meta` that an add reads, in one command: those that place or index a job, or block the queue. */
export const ADD_SETTING = layout(["order", "tenancy", "untagged", "paused", "concurrency"]);

/** Whether a queue with these settings needs a wake-up signal: it has none, and is neither paused nor limited. */
export function needsSignal(s: Server, base: Bytes, wake: Bytes, settings: (Bytes | false)[]): boolean {
  const found = s.call("EXISTS", wake, wake, queueKey(base, "rest"));
  if (found > 1 || settings[ADD_SETTING.paused] !== false) return false;
  if (found > 0) return !isLimited(s, base);
  const value0 = settings[ADD_SETTING.concurrency];
  if (value0 !== false && isAtCeiling(s, base, value0)) return false;
  return true;
}
