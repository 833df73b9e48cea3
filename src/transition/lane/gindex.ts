/**
 * `GINDEX`: builds the lane index page by page, and then keeps verifying it (docs/protocol/lanes.md).
 *
 * A pass visits every key that names lanes. The index is ready after one whole pass. If a ready index turns out wrong,
 * some client does not maintain it, and it needs another whole pass.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGindex } from "../check/lane/gindex.generated.ts";
import { hasLaneIndex, indexLane, indexValue } from "../logic/lane/lane-index.ts";
import { type LanePage, scanLanes } from "../logic/lane/lane-scan.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Lanes per page of the ring or the index. */
const INDEX_PAGE = 100;

/** An index that is no longer read expires after this time, and writers stop paying for it. */
const INDEX_TTL_MS = 3600000;

/** The stages of a pass; see `pageOfStage`. */
const INDEX_STAGES = 6;

/** Reads a page backwards, because claims shift the remaining lanes towards the head. */
function pageBefore(s: Server, key: Bytes, isRing: boolean, cursor: number): LanePage {
  const size = isRing ? s.call("LLEN", key) : s.call("ZCARD", key);
  const stop = cursor === 0 ? size : Math.min(cursor, size);
  const start = Math.max(0, stop - INDEX_PAGE);
  const lanes = isRing ? s.call("LRANGE", key, start, stop - 1) : s.call("ZRANGE", key, start, stop - 1);
  return { cursor: s.text(start), lanes, entries: lanes };
}

/** `paused` is read before and after the ring, so that a lane is found even if it is paused or resumed meanwhile. */
function pageOfStage(s: Server, base: Bytes, stage: number, cursor: number): LanePage {
  if (stage === 1) return pageBefore(s, `${base}gindex:names`, false, cursor);
  if (stage === 2) return pageBefore(s, `${base}ring`, true, cursor);
  return scanLanes(s, base, stage === 3 ? "glimit" : stage === 4 ? "rate" : "paused", s.text(cursor));
}

/** Creates an empty index. The empty name keeps its key, and so its expiry, alive without lanes. */
function resetIndex(s: Server, depths: Bytes, names: Bytes): void {
  // Without a needless delete, a full server rejects the first write.
  if (s.call("EXISTS", depths, names) > 0) s.call("UNLINK", depths, names);
  s.call("ZADD", depths, 0, "{total}");
  s.call("ZADD", names, 0, "");
}

/** Keys: ring, base. Returns the total, 1 if the index is ready, and the number of finished passes. */
export function gindex(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkGindex(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const call = s.call;
  const base = keys[1];
  const depths = `${base}gindex:depths`;
  const names = `${base}gindex:names`;
  const onRing = call("LLEN", keys[0]);
  const exists = hasLaneIndex(s, base);
  let stage = exists ? indexValue(s, base, "{stage}") : 0;
  const page = pageOfStage(s, base, stage, exists ? indexValue(s, base, "{cursor}") : 0);
  // Type-checks the lanes before the first write.
  for (const group of page.lanes) if (s.name(group)) call("ZCARD", `${base}g:${group}:pending`);
  if (!exists) resetIndex(s, depths, names);
  let isWrong = call("ZCARD", names) - 1 < onRing;
  for (const group of page.lanes) if (s.name(group) && indexLane(s, base, group)) isWrong = true;
  let ready = indexValue(s, base, "{ready}");
  let passes = indexValue(s, base, "{passes}");
  let cursor = s.num(page.cursor);
  if (cursor === 0) stage += 1;
  if (ready === 1 && isWrong) {
    ready = 0;
    stage = 0;
    cursor = 0;
  } else if (stage >= INDEX_STAGES) {
    ready = 1;
    stage = 0;
    passes += 1;
  }
  call("ZADD", depths, stage, "{stage}", cursor, "{cursor}", ready, "{ready}", passes, "{passes}");
  call("PEXPIRE", depths, INDEX_TTL_MS);
  call("PEXPIRE", names, INDEX_TTL_MS);
  return [indexValue(s, base, "{total}"), ready, passes];
}
