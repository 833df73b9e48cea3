/**
 * Generated from feature-list.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { queueKey } from "./keys.ts";

/** Whether `ttl` exists. Reading its length also type-checks it. */
export function hasTtlKey(s: Server, base: Bytes): boolean {
  return s.call("ZCARD", queueKey(base, "ttl")) > 0;
}

/** Whether `rest` exists. Reading its length also type-checks it. */
export function hasRestKey(s: Server, base: Bytes): boolean {
  return s.call("ZCARD", queueKey(base, "rest")) > 0;
}

/** Whether `resumed` exists. Reading its length also type-checks it. */
export function hasResumedKey(s: Server, base: Bytes): boolean {
  return s.call("ZCARD", queueKey(base, "resumed")) > 0;
}

/** Whether `tokens` exists. Reading its length also type-checks it. */
export function hasTokensKey(s: Server, base: Bytes): boolean {
  return s.call("ZCARD", queueKey(base, "tokens")) > 0;
}

/** Whether `halts` exists. Reading its length also type-checks it. */
export function hasHaltsKey(s: Server, base: Bytes): boolean {
  return s.call("ZCARD", queueKey(base, "halts")) > 0;
}

/** Whether `past:state` exists. Reading its length also type-checks it. */
export function hasPastStateKey(s: Server, base: Bytes): boolean {
  return s.call("HLEN", queueKey(base, "past:state")) > 0;
}

/** Counts `meta` and the features' keys. `EXISTS` counts a repeated key each time, which gives a key its weight. */
export function countFeatureKeys(s: Server, base: Bytes): number {
  const key0 = queueKey(base, "ring");
  const key1 = queueKey(base, "cursor");
  const key4 = queueKey(base, "ttl");
  return s.call(
    "EXISTS",
    queueKey(base, "meta"),
    key0,
    key0,
    key1,
    key1,
    queueKey(base, "listeners"),
    queueKey(base, "schedule"),
    key4,
    key4,
    key4,
    queueKey(base, "rest"),
    queueKey(base, "resumed"),
    queueKey(base, "rate"),
    queueKey(base, "tokens"),
    queueKey(base, "halts"),
    queueKey(base, "past:state"),
  );
}
