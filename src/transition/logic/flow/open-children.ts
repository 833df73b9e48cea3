/**
 * Recounts a parent's unfinished children for consistency checks.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { childrenKey, processedKey, unsuccessfulKey } from "../../store/keys.ts";
import { isForgotten } from "./child-list.ts";

/**
 * Counts a parent's unfinished registered children. Reads three hashes of up to 10,000 children.
 *
 * @cold
 */
export function countOpen(s: Server, row: Bytes): number {
  const call = s.call;
  const ended: Record<string, boolean> = {};
  for (const id of call("HKEYS", processedKey(row))) ended[`c:${id}`] = true;
  for (const id of call("HKEYS", unsuccessfulKey(row))) ended[`c:${id}`] = true;
  const children = call("HGETALL", childrenKey(row));
  const stop = children.length;
  let open = 0;
  for (let i = 0; i < stop; i += 2) {
    if (!isForgotten(s, children[i + 1]) && ended[`c:${children[i]}`] !== true) open += 1;
  }
  return open;
}
