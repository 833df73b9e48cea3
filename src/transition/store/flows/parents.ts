/**
 * The additional parents of a shared child, in `job:<id>:parents`. The job hash names the first parent.
 *
 * A field is the parent's ID, followed by NUL and the child's ID in that parent if it differs. Its value is the policy,
 * NUL and the parent's queue, which is empty for the child's own.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { parentsKey } from "../keys.ts";

/** `childId` is empty for the job's own ID. */
function fieldOf(parent: Bytes, childId: Bytes): Bytes {
  return childId === "" ? parent : `${parent}\0${childId}`;
}

export function countExtraParents(s: Server, row: Bytes): number {
  return s.call("HLEN", parentsKey(row));
}

/** Whether a job's first parent, which is in the same queue, is gone, and the job has no other. */
export function isOrphan(s: Server, row: Bytes, parentRow: Bytes): boolean {
  return s.call("EXISTS", parentRow, parentsKey(row)) === 0;
}

export function hasExtraParent(s: Server, row: Bytes, parent: Bytes, childId: Bytes): boolean {
  return s.call("HEXISTS", parentsKey(row), fieldOf(parent, childId)) === 1;
}

export function addExtraParent(
  s: Server,
  row: Bytes,
  parent: Bytes,
  childId: Bytes,
  policy: Bytes,
  queue: Bytes,
): void {
  s.call("HSET", parentsKey(row), fieldOf(parent, childId), `${policy}\0${queue}`);
}

/** Returns alternating fields and values. */
export function readExtraParents(s: Server, row: Bytes): Bytes[] {
  return s.call("HGETALL", parentsKey(row));
}

export function clearExtraParents(s: Server, row: Bytes): void {
  s.call("DEL", parentsKey(row));
}
