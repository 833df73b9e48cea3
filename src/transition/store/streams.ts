/** Named streams of records (docs/protocol/streams.md). `stream` is the key that the command declares. */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";

/** Returns the ID of a stream's last entry; `0-0` if it has none. */
export function lastEntryId(s: Server, stream: Bytes): Bytes {
  const last = s.call("XREVRANGE", stream, "+", "-", "COUNT", 1);
  return last.length === 0 ? "0-0" : last[0][0];
}

/** Appends alternating names and values under the entry ID `<ms>-<tail>`. */
export function appendRecord(s: Server, stream: Bytes, ms: number, tail: number, fields: Bytes[]): void {
  s.call("XADD", stream, `${s.text(ms)}-${s.text(tail)}`, ...fields);
}

/** Whether a consumer has records that it has not acknowledged. */
export function hasPendingRecords(s: Server, stream: Bytes, consumerGroup: Bytes, consumer: Bytes): boolean {
  return s.call("XPENDING", stream, consumerGroup, "-", "+", 1, consumer).length > 0;
}

export function deleteConsumer(s: Server, stream: Bytes, consumerGroup: Bytes, consumer: Bytes): void {
  s.call("XGROUP", "DELCONSUMER", stream, consumerGroup, consumer);
}
