/**
 * Wakes workers by pushing one signal to `wake` if it is empty (docs/protocol/wake.md).
 *
 * The push follows the writes that made work claimable, in the same atomic operation.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { pendingKey, ringKey, scheduleKey, wakeKey } from "../../store/keys.ts";
import { isLimited, mayBeLimited } from "./blocked.generated.ts";

/** The list stays within 64 tokens for other implementations; 62 is the last index kept before one more is pushed. */
const LAST_KEPT = 62;

/**
 * Pushes a signal unless one is pending. The no-op trim counts as a write, which allows the push at `maxmemory`, where
 * acknowledgements must still work.
 */
export function push(s: Server, wake: Bytes): void {
  const call = s.call;
  if (call("EXISTS", wake) === 0) {
    call("LTRIM", wake, 0, LAST_KEPT);
    call("LPUSH", wake, "1");
  }
}

/**
 * Whether limits block claims.
 *
 * @cold
 */
function isHeldBack(s: Server, base: Bytes): boolean {
  return isLimited(s, base);
}

/**
 * Wakes a worker if the queue is unpaused, under its limits, and has a job in `pending` or a servable lane. `open` is
 * the result of `isOpen` from before the first write.
 */
export function pushIfClaimable(s: Server, base: Bytes, open: boolean): void {
  const call = s.call;
  const wake = wakeKey(base);
  // Checked first, because a busy queue almost always has a pending signal.
  if (!open || call("EXISTS", wake) === 1 || call("EXISTS", pendingKey(base), ringKey(base)) === 0) return;
  if (mayBeLimited(s, base) && isHeldBack(s, base)) return;
  push(s, wake);
}

/** Pushes unconditionally, up to 64 signals, as in protocol 3. For commands that cannot read the queue's state. */
export function pushOfLane(s: Server, wake: Bytes): void {
  s.call("LPUSH", wake, "1");
  s.call("LTRIM", wake, 0, LAST_KEPT + 1);
}

/** Wakes a worker if a job that this call scheduled is now first in the schedule. */
export function pushIfHead(s: Server, base: Bytes, id: Bytes): void {
  const head = s.call("ZRANGE", scheduleKey(base), 0, 0);
  if (head.length > 0 && head[0] === id) push(s, wakeKey(base));
}
