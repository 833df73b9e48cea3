/** The position of the round-robin between claims. logic/lane/round-robin.ts explains the fields. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { layout } from "../../layout.ts";
import type { Server } from "../../server.ts";
import { cursorKey } from "../keys.ts";

/** The fields that {@link readCursor} returns. */
export const CURSOR = layout(["passed", "credit", "share", "ahead"]);

/** Returns the fields of `cursor`, or `false` if it has none of them. */
export function readCursor(s: Server, base: Bytes): (Bytes | false)[] | false {
  const place = s.call("HMGET", cursorKey(base), ...CURSOR.all);
  return place[CURSOR.passed] === false && place[CURSOR.credit] === false && place[CURSOR.share] === false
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
  return stored[CURSOR.credit] === "0" && stored[CURSOR.share] === "1" && stored[CURSOR.ahead] === "-1";
}

/** Stores `passed` alone. It is the only field that slot fairness uses. */
export function writeCursorPassed(s: Server, base: Bytes, passed: number): void {
  s.call("HSET", cursorKey(base), "passed", passed);
}

export function clearCursor(s: Server, base: Bytes): void {
  s.call("DEL", cursorKey(base));
}
