/**
 * Generated from job/sweep.ts by `npm run generate`. Do not edit: a test fails when this file is stale.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { queueKey } from "./keys.ts";

/** Whether any key exists in which a sweep looks for work, apart from the timers (upkeep.ts). */
export function hasSweptKeys(s: Server, base: Bytes): boolean {
  const found = s.call(
    "EXISTS",
    queueKey(base, "active"),
    queueKey(base, "awaiting"),
    queueKey(base, "deadlines"),
    queueKey(base, "flow:outbox"),
    queueKey(base, "gheld"),
    queueKey(base, "gimplicit"),
    queueKey(base, "gindex:depths"),
    queueKey(base, "limited"),
    queueKey(base, "pending"),
    queueKey(base, "rest"),
    queueKey(base, "resumed"),
    queueKey(base, "ring"),
    queueKey(base, "ttl"),
    queueKey(base, "wake"),
  );
  return found > 0;
}
