/**
 * Remembers the dead jobs that somebody has removed or cancelled (docs/protocol/snapshots.md).
 *
 * That is no ending, so such a job's last row looks like that of any failure. Without this record, a retry from history
 * would run a payout that an operator has dropped, and perhaps replaced.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { addAtScore, removeMembers } from "../bulk.ts";
import { pastDismissedKey } from "../keys.ts";
import { isRecording, writeNote } from "./history-state.ts";

/** How many are remembered, in about a megabyte. Any job that ended before a forgotten one may be among those. */
export const DISMISSED_MAX = 10000;

/** Call it last in a command: it must follow a deletion to work at `maxmemory`. @cold */
export function noteDismissed(s: Server, base: Bytes, ids: Bytes[]): void {
  if (!isRecording(s, base)) return;
  const key = pastDismissedKey(base);
  addAtScore(s, key, s.now(), ids);
  const excess = s.call("ZCARD", key) - DISMISSED_MAX;
  if (excess <= 0) return;
  const forgotten = s.call("ZRANGE", key, 0, excess - 1);
  writeNote(s, base, "dismissed_at", s.call("ZRANGE", key, excess - 1, excess - 1, "WITHSCORES")[1]);
  removeMembers(s, key, forgotten);
}
