/**
 * Claims plain jobs on the fast path of `TURN`, whose keys and arguments these functions take.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { PAYLOAD_MAX } from "../claim/claim.ts";
import { eventField, publishEvent } from "../event/event.ts";

/**
 * Returns the reply entries of the first `room` of the `waiting` jobs. Returns `false` if one of them was claimed
 * before, has a lane, a priority or a deduplication key, or exceeds the payload budget.
 */
export function readPlain(
  s: Server,
  keys: Bytes[],
  waiting: Bytes[],
  want: number,
  room: number,
): (Bytes | number)[] | false {
  const call = s.call;
  const base = keys[4];
  // A job with a score above 0 may be yielding, and claims recall those.
  if (waiting.length > want && call("ZCOUNT", keys[0], "(0", "+inf") > 0) return false;
  const stop = Math.min(waiting.length, room);
  // Sized for one job, because Lua grows an empty list in four steps.
  const jobs: (Bytes | number)[] = ["", 1, "", "", "", "", "", ""];
  let bytes = 0;
  for (let i = 0; i < stop; i += 1) {
    const id = waiting[i];
    const row = `${base}job:${id}`;
    const fields = call("HMGET", row, "state", "attempts", "payload", "name", "opts", "group", "priority", "dedup");
    const payload = fields[2];
    if (fields[0] !== "pending" || fields[1] !== "0" || payload === false) return false;
    bytes += payload.length;
    if (fields[5] !== false || fields[6] !== false || fields[7] !== false || bytes > PAYLOAD_MAX) return false;
    const at = i * 8;
    jobs[at] = id;
    jobs[at + 1] = 1;
    jobs[at + 2] = payload;
    jobs[at + 3] = fields[3] === false ? "" : fields[3];
    jobs[at + 4] = fields[4] === false ? "" : fields[4];
    jobs[at + 5] = "";
    jobs[at + 6] = "";
    jobs[at + 7] = "";
  }
  return jobs;
}

/** Leases the jobs from {@link readPlain}. Those after the first `want` are prefetched, and so reserved. */
export function leasePlain(
  s: Server,
  keys: Bytes[],
  args: Bytes[],
  jobs: (Bytes | number)[],
  want: number,
  hasAudience: boolean,
  remains: boolean,
): void {
  const call = s.call;
  const base = keys[4];
  const worker = args[0];
  const count = jobs.length / 8;
  if (hasAudience) {
    const by = eventField(s, "worker", worker);
    for (let i = 0; i < count; i += 1) {
      publishEvent(s, base, "active", jobs[i * 8] as Bytes, `${eventField(s, "name", jobs[i * 8 + 3] as Bytes)}${by}`);
    }
    if (!remains) publishEvent(s, base, "drained", "", "");
  }
  call("ZREMRANGEBYRANK", keys[0], 0, count - 1);
  const now = s.now();
  const deadline = now + s.num(args[1]);
  const leases: (Bytes | number)[] = [deadline, ""];
  for (let i = 0; i < count; i += 1) {
    // Reverse order is faster in a small set.
    const at = count - 1 - i;
    const id = jobs[at * 8] as Bytes;
    const row = `${base}job:${id}`;
    if (at < want) call("HSET", row, "state", "active", "attempts", "1", "owner", worker, "started_at", now);
    else call("HSET", row, "state", "active", "attempts", "1", "owner", worker, "started_at", now, "reserved", "1");
    leases[i * 2] = deadline;
    leases[i * 2 + 1] = id;
  }
  call("ZADD", keys[1], ...leases);
}
