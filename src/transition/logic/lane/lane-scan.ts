/**
 * Scans lane settings to find lanes that are off the ring: empty, paused, full or rate-limited. A cursor bounds each
 * call.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { queueKey, restKey } from "../../store/keys.ts";
import { ratedLane } from "../rate-limit/limit.ts";

/** Names requested per scan page. */
const NAMES = 100;

/** A key whose members or fields name lanes. */
export type LaneSettings = "paused" | "glimit" | "gweight" | "gactive" | "ginherited" | "rate" | "rest";

/** One page of scan results. */
export interface LanePage {
  /** The next cursor; `0` when done. */
  readonly cursor: Bytes;
  readonly lanes: Bytes[];
  /** The source member or field of the lane at the same index. */
  readonly entries: Bytes[];
}

/** Reads one page of the lanes in cooldown. The cursor is a rank. */
function scanCooldowns(s: Server, base: Bytes, from: number): LanePage {
  const found = s.call("ZRANGE", restKey(base), from, from + NAMES - 1);
  const lanes: Bytes[] = [];
  for (const lane of found) if (lane !== "") lanes[lanes.length] = lane;
  return { cursor: s.text(found.length < NAMES ? 0 : from + NAMES), lanes, entries: lanes };
}

/** Scans one page of lanes from a settings key. */
export function scanLanes(s: Server, base: Bytes, settings: LaneSettings, cursor: Bytes): LanePage {
  if (settings === "rest") return scanCooldowns(s, base, s.num(cursor));
  const call = s.call;
  const key = queueKey(base, settings);
  const isSet = settings === "paused";
  const page = isSet ? call("SSCAN", key, cursor, "COUNT", NAMES) : call("HSCAN", key, cursor, "COUNT", NAMES);
  const found = page[1];
  const stop = found.length;
  const width = isSet ? 1 : 2;
  const lanes: Bytes[] = [];
  const entries: Bytes[] = [];
  for (let i = 0; i < stop; i += width) {
    const lane = settings === "rate" ? ratedLane(s, found[i]) : found[i];
    if (lane !== "") {
      lanes[lanes.length] = lane;
      entries[entries.length] = found[i];
    }
  }
  return { cursor: page[0], lanes, entries };
}
