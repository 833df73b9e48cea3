/** The position of the round-robin between claims. logic/lane/round-robin.ts explains the fields. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { cursorKey } from "../keys.ts";

/** Positions in the fields that {@link readCursor} returns. */
export const CURSOR_PASSED = 0;
export const CURSOR_CREDIT = 1;
export const CURSOR_SHARE = 2;
export const CURSOR_AHEAD = 3;

/** Returns the fields of `cursor`, or `false` if it has none of them. */
export function readCursor(s: Server, base: Bytes): (Bytes | false)[] | false {
  const place = s.call("HMGET", cursorKey(base), "passed", "credit", "share", "ahead");
  return place[CURSOR_PASSED] === false && place[CURSOR_CREDIT] === false && place[CURSOR_SHARE] === false
    ? false
    : place;
}

export function writeCursor(
  s: Server,
  base: Bytes,
  passed: number,
  credit: number,
  share: number,
  ahead: number,
): void {
  s.call("HSET", cursorKey(base), "passed", passed, "credit", credit, "share", share, "ahead", ahead);
}

/** Whether lanes take turns of one job each, and `pending` does not wait. Then only `passed` changes. @inline */
export function isSimpleCursor(stored: (Bytes | false)[]): boolean {
  return stored[CURSOR_CREDIT] === "0" && stored[CURSOR_SHARE] === "1" && stored[CURSOR_AHEAD] === "-1";
}

/** Stores `passed` alone. It is the only field that slot fairness uses. */
export function writeCursorPassed(s: Server, base: Bytes, passed: number): void {
  s.call("HSET", cursorKey(base), "passed", passed);
}

export function clearCursor(s: Server, base: Bytes): void {
  s.call("DEL", cursorKey(base));
}
