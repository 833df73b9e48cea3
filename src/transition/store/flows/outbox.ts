/**
 * The flow outbox: outcomes that wait for a relay to deliver them to their parents (docs/protocol/flows.md).
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { badSignalsKey, outboxKey } from "../keys.ts";

/** How many of the newest undeliverable entries to keep. */
const UNDELIVERABLE_MAX = 1000;

export function isOutboxEmpty(s: Server, base: Bytes): boolean {
  return s.call("LLEN", outboxKey(base)) === 0;
}

/** Queues a child's completion for a parent in `queue`. */
export function postCompletion(s: Server, base: Bytes, queue: Bytes, parent: Bytes, child: Bytes, result: Bytes): void {
  s.call("RPUSH", outboxKey(base), `${queue}\0${parent}\0${child}\0${result}`);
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
  s.call("RPUSH", outboxKey(base), `\0fail\0${queue}\0${parent}\0${child}\0${policy}\0${error}`);
}

/** Removes one entry with this value. Returns whether there was one. */
export function removeFromOutbox(s: Server, base: Bytes, entry: Bytes): boolean {
  return s.call("LREM", outboxKey(base), 1, entry) === 1;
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

export function typeCheckOutbox(s: Server, base: Bytes): void {
  s.call("LLEN", outboxKey(base));
}

/** Returns the entry at an index, the oldest first, or `false`. */
export function readOutboxEntry(s: Server, base: Bytes, index: number): Bytes | false {
  return s.call("LINDEX", outboxKey(base), index);
}
