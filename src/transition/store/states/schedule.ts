/**
 * The schedule: a sorted set of job IDs by due time. It has every `scheduled` job, and the parents whose wait for
 * children has a timeout.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Argument, Server } from "../../server.ts";
import { addMembers, removeMembers } from "../bulk.ts";
import { scheduleKey } from "../keys.ts";

/** Raises `WRONGTYPE` if the schedule is damaged. */
export function typeCheckSchedule(s: Server, base: Bytes): void {
  s.call("ZCARD", scheduleKey(base));
}

export function countScheduled(s: Server, base: Bytes): number {
  return s.call("ZCARD", scheduleKey(base));
}

/** Adds a job to the schedule, or changes its due time. */
export function scheduleJob(s: Server, base: Bytes, id: Bytes, due: Argument): void {
  s.call("ZADD", scheduleKey(base), due, id);
}

/** Like {@link scheduleJob}, for a command that declares the schedule's key but no base key. */
export function scheduleNewJob(s: Server, schedule: Bytes, id: Bytes, due: number): void {
  s.call("ZADD", schedule, due, id);
}

/** Adds alternating due times and IDs to the schedule. */
export function scheduleJobs(s: Server, base: Bytes, jobs: Argument[]): void {
  addMembers(s, scheduleKey(base), jobs);
}

/** Removes a job from the schedule, and returns whether it was there. */
export function unscheduleJob(s: Server, base: Bytes, id: Bytes): boolean {
  return s.call("ZREM", scheduleKey(base), id) === 1;
}

export function unscheduleJobs(s: Server, base: Bytes, ids: Bytes[]): void {
  removeMembers(s, scheduleKey(base), ids);
}

/** Returns up to `most` jobs that are due at `time`, the earliest first. */
export function findDueJobs(s: Server, base: Bytes, time: number, most: number): Bytes[] {
  return s.call("ZRANGEBYSCORE", scheduleKey(base), "-inf", time, "LIMIT", 0, most);
}

/** Returns the jobs from rank `first` to rank `last`. */
export function listScheduled(s: Server, base: Bytes, first: number, last: number): Bytes[] {
  return s.call("ZRANGE", scheduleKey(base), first, last);
}

/** Returns the ID and due time of the job that is due next, or an empty list. */
export function readNextDue(s: Server, base: Bytes): Bytes[] {
  return s.call("ZRANGE", scheduleKey(base), "0", "0", "WITHSCORES");
}

/** Returns the job that is due next, or an empty string. */
export function firstScheduledJob(s: Server, base: Bytes): Bytes {
  const head = s.call("ZRANGE", scheduleKey(base), 0, 0);
  return head.length > 0 ? head[0] : "";
}

/** Returns when a job is due, or `false` if it is not in the schedule. */
export function readDueTime(s: Server, base: Bytes, id: Bytes): Bytes | false {
  return s.call("ZSCORE", scheduleKey(base), id);
}
