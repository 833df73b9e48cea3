/**
 * Schedules that clients advance themselves, such as BullMQ's job schedulers. `series` scores each with its next run,
 * and `series:records` holds the client's record of it.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { seriesKey, seriesRecordsKey } from "./keys.ts";

export function readSeriesRecord(s: Server, base: Bytes, name: Bytes): Bytes | false {
  return s.call("HGET", seriesRecordsKey(base), name);
}

/** Replaces a schedule, or deletes it if `record` is empty. Deletes before writing, so that it works at `maxmemory`. */
export function replaceSeries(s: Server, base: Bytes, name: Bytes, record: Bytes, nextRun: Bytes): void {
  s.call("ZREM", seriesKey(base), name);
  if (record === "") s.call("HDEL", seriesRecordsKey(base), name);
  else {
    s.call("HSET", seriesRecordsKey(base), name, record);
    s.call("ZADD", seriesKey(base), nextRun, name);
  }
}
