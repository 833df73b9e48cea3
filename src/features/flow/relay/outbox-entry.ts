/**
 * Parses `flow:outbox` entries (docs/protocol/flows.md).
 *
 * ```
 * done:   parent queue · parent id · child id · result
 * ended:  · fail · parent queue · parent id · child id · policy · error
 * ```
 *
 * A dot is a NUL byte; the last field may contain more. Entries are untrusted and validated before use in keys.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { isValidId } from "../../../protocol/id.ts";
import { isValidQueue } from "../../../protocol/key.ts";

/** A child's outcome, addressed to its parent. */
export type OutboxEntry =
  | {
      readonly kind: "done";
      /** The parent's queue name, as bytes. */
      readonly queue: Bytes;
      readonly parent: string;
      readonly child: string;
      readonly result: Bytes;
    }
  | {
      readonly kind: "ended";
      readonly queue: Bytes;
      readonly parent: string;
      readonly child: string;
      readonly policy: Bytes;
      readonly error: Bytes;
    };

const NUL = "\0";
const FAIL = "fail";

/** Parses an entry; `undefined` if it is malformed. */
export function outboxEntry(bytes: Bytes): OutboxEntry | undefined {
  const isEnd = bytes.startsWith(NUL);
  const parts = cut(bytes, isEnd ? 7 : 4);
  if (parts === undefined) return undefined;
  const [queue = "", parent = "", child = "", fourth = "", error = ""] = isEnd ? parts.slice(2) : parts;
  if (isEnd && parts[1] !== FAIL) return undefined;
  if (queue === "" || !isValidQueue(queue) || !isValidId(parent) || !isValidId(child)) return undefined;
  return isEnd
    ? { kind: "ended", queue, parent, child, policy: fourth, error }
    : { kind: "done", queue, parent, child, result: fourth };
}

/** Splits on NUL into `count` parts, with the remainder in the last. Returns `undefined` if there are fewer. */
function cut(bytes: Bytes, count: number): string[] | undefined {
  const parts: string[] = [];
  let from = 0;
  while (parts.length < count - 1) {
    const end = bytes.indexOf(NUL, from);
    if (end < 0) return undefined;
    parts.push(bytes.slice(from, end));
    from = end + 1;
  }
  parts.push(bytes.slice(from));
  return parts;
}
