/**
 * The dead jobs that died of a cancellation and left nothing to undo, with their scores in `dead`. Default retention
 * counts them apart from the failures.
 *
 * Earlier releases do not maintain the index, so an entry counts only while its two scores agree.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { removeMembers } from "../bulk.ts";
import { cancelledIndexKey, deadKey } from "../keys.ts";

/** Lists a job that is dying now. In shared mode, other implementations would leave the entry behind. */
export function indexCancelled(s: Server, base: Bytes, id: Bytes): void {
  if (!s.shared()) s.call("ZADD", cancelledIndexKey(base), s.now(), id);
}

export function unindexCancelled(s: Server, base: Bytes, ids: Bytes[]): void {
  removeMembers(s, cancelledIndexKey(base), ids);
}

export function countCancelled(s: Server, base: Bytes): number {
  return s.call("ZCARD", cancelledIndexKey(base));
}

/** `count` must be positive. */
export function listOldestCancelled(s: Server, base: Bytes, count: number): Bytes[] {
  return s.call("ZRANGE", cancelledIndexKey(base), 0, count - 1);
}

/** Whether a listed job is gone, or has been retried since. */
export function isCancelledEntryStale(s: Server, base: Bytes, id: Bytes): boolean {
  return s.call("ZSCORE", deadKey(base), id) !== s.call("ZSCORE", cancelledIndexKey(base), id);
}
