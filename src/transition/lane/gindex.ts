/**
 * `GINDEX`: builds the lane index page by page, and then keeps verifying it (docs/protocol/lanes.md).
 *
 * A pass visits every key that names lanes. The index is ready after one whole pass. If a ready index turns out wrong,
 * some client does not maintain it, and it needs another whole pass. The first pass over an index that started with
 * the ring's overflow skips the lanes in that.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGindex } from "../check/lane/gindex.generated.ts";
import {
  createIndex,
  hasLaneIndex,
  INDEX_TTL_MS,
  indexAge,
  indexLanes,
  indexValue,
  RING_STAGE,
  renewIndex,
} from "../logic/lane/lane-index.ts";
import { type LanePage, scanLanes } from "../logic/lane/lane-scan.ts";
import { RING_MAX, type Rotation, readRotation, readRotationRange } from "../logic/lane/ring.ts";
import type { Server, TransitionReply } from "../server.ts";
import { laneAgesKey, laneDepthsKey, laneKey, laneNamesKey, restKey } from "../store/keys.ts";

/** Lanes per page of the ring or the index. */
const INDEX_PAGE = 100;

/** The last stage of a pass, which runs only if there are cooldowns; see `pageOfStage`. */
const COOLDOWN_STAGE = 6;

/** The oldest lanes whose ages each call verifies. */
const AGES_VERIFIED = 20;

/** Reads a page of a sorted set backwards, without its first `skipped` members. */
function pageBefore(s: Server, key: Bytes, skipped: number, cursor: number): LanePage {
  const size = s.call("ZCARD", key) - skipped;
  const stop = cursor === 0 ? size : Math.min(cursor, size);
  const start = Math.max(0, stop - INDEX_PAGE);
  const lanes: Bytes[] = stop === 0 ? [] : s.call("ZRANGE", key, skipped + start, skipped + stop - 1);
  return { cursor: s.text(start), lanes, entries: lanes };
}

/** Reads a page of the rotation backwards, because claims shift the remaining lanes towards the head. */
function rotationPage(s: Server, base: Bytes, rotation: Rotation, cursor: number): LanePage {
  const stop = cursor === 0 ? rotation.size : Math.min(cursor, rotation.size);
  const start = Math.max(0, stop - INDEX_PAGE);
  const lanes = readRotationRange(s, base, rotation, start, stop);
  return { cursor: s.text(start), lanes, entries: lanes };
}

/** `paused` is read before and after the ring, so that a lane is found even if it is paused or resumed meanwhile. */
function pageOfStage(s: Server, base: Bytes, rotation: Rotation, stage: number, cursor: number): LanePage {
  if (stage === 1) return pageBefore(s, laneNamesKey(base), 0, cursor);
  if (stage === RING_STAGE) return rotationPage(s, base, rotation, cursor);
  if (stage === COOLDOWN_STAGE) return pageBefore(s, restKey(base), rotation.size - rotation.onRing, cursor);
  return scanLanes(s, base, stage === 3 ? "glimit" : stage === 4 ? "rate" : "paused", s.text(cursor));
}

function resetIndex(s: Server, base: Bytes): void {
  const depths = laneDepthsKey(base);
  const names = laneNamesKey(base);
  const ages = laneAgesKey(base);
  // Without a needless delete, a full server rejects the first write.
  if (s.call("EXISTS", depths, names, ages) > 0) s.call("UNLINK", depths, names, ages);
  createIndex(s, base);
}

function indexAges(s: Server, base: Bytes, lanes: Bytes[]): void {
  for (const group of lanes) if (s.name(group)) indexAge(s, base, group);
}

/** Keeps the ages for another hour. Older scripts leave outdated ones, which collect at the start. */
function renewAges(s: Server, base: Bytes): void {
  const ages = laneAgesKey(base);
  s.call("ZADD", ages, -1, "");
  s.call("PEXPIRE", ages, INDEX_TTL_MS);
  indexAges(s, base, s.call("ZRANGE", ages, 1, AGES_VERIFIED));
}

/** Whether an older script has appended lanes to a full ring before the index's first pass. */
function hasMissedLanes(s: Server, base: Bytes, onRing: number): boolean {
  return onRing > RING_MAX && s.call("ZSCORE", laneDepthsKey(base), "{passes}") === false;
}

/**
 * Keys: ring, base. Arguments: optionally `ages`. Returns the total, 1 if the index is ready, and the number of
 * finished passes.
 */
export function gindex(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGindex(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[1];
  const depths = laneDepthsKey(base);
  const names = laneNamesKey(base);
  const rotation = readRotation(s, base);
  const onRing = rotation.onRing;
  const exists = hasLaneIndex(s, base);
  const hasAges = exists && call("ZCARD", laneAgesKey(base)) > 0;
  // New ages need a whole pass too.
  const continues = exists && (hasAges || args.length === 0) && !hasMissedLanes(s, base, onRing);
  const stages = call("ZCARD", restKey(base)) > rotation.size - onRing ? COOLDOWN_STAGE + 1 : COOLDOWN_STAGE;
  let stage = continues ? indexValue(s, base, "{stage}") : 0;
  const page = pageOfStage(s, base, rotation, stage, continues ? indexValue(s, base, "{cursor}") : 0);
  const lanes: Bytes[] = [];
  for (const group of page.lanes) if (s.name(group)) lanes[lanes.length] = group;
  if (!exists) {
    // Type-checks the lanes before the first write, as `indexLanes` does.
    for (const group of lanes) call("ZCARD", laneKey(base, group));
    resetIndex(s, base);
  }
  // The overflow may have outdated entries, so it counts only once an older script has appended to a full ring.
  const lacksLanes = call("ZCARD", names) - 1 < (onRing > RING_MAX ? rotation.size : onRing);
  const isWrong = indexLanes(s, base, lanes) || lacksLanes;
  if (args.length > 0) renewAges(s, base);
  if (hasAges || args.length > 0) indexAges(s, base, lanes);
  let ready = continues ? indexValue(s, base, "{ready}") : 0;
  let passes = indexValue(s, base, "{passes}");
  let cursor = s.num(page.cursor);
  if (cursor === 0) stage += 1;
  if (ready === 1 && isWrong) {
    ready = 0;
    stage = 0;
    cursor = 0;
  } else if (stage >= stages) {
    ready = 1;
    stage = 0;
    cursor = 0;
    passes += 1;
  }
  call("ZADD", depths, stage, "{stage}", cursor, "{cursor}", ready, "{ready}", passes, "{passes}");
  renewIndex(s, base);
  return [indexValue(s, base, "{total}"), ready, passes];
}
