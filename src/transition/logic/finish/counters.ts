/**
 * Counts finished jobs in total (`metrics:<which>`) and per Unix minute (`metrics:<which>:minutes`).
 *
 * Four hours of minutes are kept. Excess fields are deleted when a new minute starts.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { metricsKey, metricsMinutesKey } from "../../store/keys.ts";
import { NUMBER_MAX } from "../bound.ts";

/**
 * Four hours. This many fields stay compactly encoded and fast; a day's worth would cost as much as the
 * acknowledgement.
 */
const MINUTES_KEPT = 240;

const MINUTE_MS = 60000;

/**
 * Deletes old and malformed fields.
 *
 * @cold
 */
function dropOld(s: Server, minutes: Bytes, minute: number): void {
  const call = s.call;
  if (call("HLEN", minutes) <= MINUTES_KEPT) return;
  for (const field of call("HKEYS", minutes)) {
    if (!s.int(field, 0, NUMBER_MAX) || s.num(field) <= minute - MINUTES_KEPT) call("HDEL", minutes, field);
  }
}

/** Counts jobs that ended `completed` or `failed`. Never raises, so a damaged counter stops no job. */
export function tally(s: Server, base: Bytes, which: Bytes, count: number): void {
  const minutes = metricsMinutesKey(base, which);
  const minute = Math.floor(s.now() / MINUTE_MS);
  s.increment(metricsKey(base, which), "count", count);
  if (s.increment(minutes, minute, count) === count) dropOld(s, minutes, minute);
}
