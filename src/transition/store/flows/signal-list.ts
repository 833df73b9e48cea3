/**
 * The signal list, `flow:outbox`: children's outcomes that wait for a relay to deliver them to their parents
 * (docs/protocol/flows.md).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { badSignalsKey, signalListKey } from "../keys.ts";

/** How many of the newest undeliverable entries to keep. */
const UNDELIVERABLE_MAX = 1000;

export function isSignalListEmpty(s: Server, base: Bytes): boolean {
  return s.call("LLEN", signalListKey(base)) === 0;
}

/** Queues a child's completion for a parent in `queue`. */
export function postCompletion(s: Server, base: Bytes, queue: Bytes, parent: Bytes, child: Bytes, result: Bytes): void {
  s.call("RPUSH", signalListKey(base), `${queue}\0${parent}\0${child}\0${result}`);
}

/** Queues a child's failure or removal for a parent in `queue`. */
export function postFailure(
  s: Server,
  base: Bytes,
  queue: Bytes,
  parent: Bytes,
  child: Bytes,
  policy: Bytes,
  error: Bytes,
): void {
  s.call("RPUSH", signalListKey(base), `\0fail\0${queue}\0${parent}\0${child}\0${policy}\0${error}`);
}

/** Removes one entry with this value. Returns whether there was one. */
export function removeFlowSignal(s: Server, base: Bytes, entry: Bytes): boolean {
  return s.call("LREM", signalListKey(base), 1, entry) === 1;
}

export function typeCheckUndeliverable(s: Server, base: Bytes): void {
  s.call("LLEN", badSignalsKey(base));
}

/** Sets an entry aside. Call {@link trimUndeliverable} after the last. */
export function keepUndeliverable(s: Server, base: Bytes, entry: Bytes): void {
  s.call("RPUSH", badSignalsKey(base), entry);
}

export function trimUndeliverable(s: Server, base: Bytes): void {
  s.call("LTRIM", badSignalsKey(base), -UNDELIVERABLE_MAX, -1);
}

export function typeCheckSignalList(s: Server, base: Bytes): void {
  s.call("LLEN", signalListKey(base));
}

/** Returns the entry at an index, the oldest first, or `false`. */
export function readFlowSignal(s: Server, base: Bytes, index: number): Bytes | false {
  return s.call("LINDEX", signalListKey(base), index);
}
