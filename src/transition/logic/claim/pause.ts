/**
 * The pause of a whole queue.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { metaKey } from "../../store/keys.ts";

/** Whether the queue is not paused. A `meta` of the wrong type raises, so a claim fails closed. */
export function isOpen(s: Server, base: Bytes): boolean {
  return s.call("HEXISTS", metaKey(base), "paused") === 0;
}

export function roomWhilePaused(): number {
  return 0;
}
