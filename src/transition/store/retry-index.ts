/**
 * The retry index: the jobs whose attempt or step has failed, scored by the end of the backoff.
 *
 * It lets readers find a few retrying jobs among millions of delayed ones. Only failures write it, so that other jobs
 * pay nothing. A job is therefore not removed when its retry starts: readers check the job hash, and old entries are
 * trimmed or expire.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import type { Server } from "../server.ts";
import { retryIndexKey } from "./keys.ts";

/** A retry can wait behind a backlog after its backoff has ended, so this many of the latest such entries stay. */
const ENDED_KEPT = 1000;

/** Older ones are deleted this many at a time. */
const TRIMMED_AT_ONCE = 100;

/** The index outlasts every backoff in it by this long, or up to twice as long. */
const GRACE_MS = 3600000;

/** A longer backoff does not extend the index's life further: one year. */
const BACKOFF_MS_MAX = 31536000000;

/** Lists a job whose retry is due at `due`. The write needs memory, so it must not be a command's first. @cold */
export function listRetry(s: Server, base: Bytes, id: Bytes, due: number): void {
  const key = retryIndexKey(base);
  const now = s.now();
  s.call("ZADD", key, due, id);
  if (s.call("ZCOUNT", key, "-inf", now) >= ENDED_KEPT + TRIMMED_AT_ONCE)
    s.call("ZREMRANGEBYRANK", key, 0, TRIMMED_AT_ONCE - 1);
  const neededMs = Math.min(Math.max(0, due - now), BACKOFF_MS_MAX) + GRACE_MS;
  if (s.call("PTTL", key) < neededMs) s.call("PEXPIRE", key, neededMs + GRACE_MS);
}
