/**
 * `FLOW`: atomically enqueues a parent and its children in one queue.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { SPREAD_MAX } from "../bound.ts";
import { checkFlow } from "../check/flow/flow.generated.ts";
import { backlogError, hasTenancy, readBacklog, takeRoom } from "../logic/enqueue/backlog.ts";
import { childrenAt } from "../logic/flow/flow-args.ts";
import {
  emitAdded,
  isDirectShape,
  isLike,
  laneOf,
  stateOf,
  widthOfJob,
  writeAlike,
  writeJob,
  writeParent,
} from "../logic/flow/flow-job.ts";
import { linkFields } from "../logic/flow/link.ts";
import type { Server, TransitionReply } from "../server.ts";
import { writePairs } from "../store/bulk.ts";
import { findAudience } from "../store/events.ts";
import { indexNewParent } from "../store/flows/child-index.ts";
import { isJobId, NO_JOB_ID } from "../store/job.ts";
import { awaitingKey, childrenKey, jobKey, pendingKey, scheduleKey, ttlKey } from "../store/keys.ts";
import { readLanes } from "../store/lanes/lane.ts";
import { isOpen } from "../store/settings.ts";
import { wakeIfClaimable, wakeWorker } from "../store/wake.ts";

/** The children's keys follow this one. */
const ROWS_AT = 3;

/** The positions of the children, each preceded by its policy. */
function jobsOf(args: Bytes[]): number[] {
  const jobs: number[] = [];
  let at = childrenAt(args);
  while (at < args.length) {
    jobs[jobs.length] = at + 1;
    at += 1 + widthOfJob(args[at + 1]);
  }
  return jobs;
}

/** Splits the children into runs that differ only in ID and payload. */
function groupsOf(args: Bytes[], jobs: number[]): number[][] {
  const groups: number[][] = [];
  let group: number[] = [];
  for (const at of jobs) {
    if (group.length > 0 && (args[at - 1] !== args[group[0] - 1] || !isLike(args, at, group[0]))) {
      groups[groups.length] = group;
      group = [];
    }
    group[group.length] = at;
  }
  groups[groups.length] = group;
  return groups;
}

/** Whether the keys after the third are the children's hashes, in order. */
function isLaidOut(keys: Bytes[], args: Bytes[], jobs: number[]): boolean {
  const stop = jobs.length;
  if (keys.length !== ROWS_AT + stop) return false;
  for (let i = 0; i < stop; i += 1) if (keys[ROWS_AT + i] !== jobKey(keys[2], args[jobs[i] + 1])) return false;
  return true;
}

/** Whether none of the children exists, checked in batches. */
function areFresh(s: Server, keys: Bytes[]): boolean {
  let part: Bytes[] = [];
  const stop = keys.length;
  for (let i = ROWS_AT; i < stop; i += 1) {
    part[part.length] = keys[i];
    if (part.length >= SPREAD_MAX || i === stop - 1) {
      if (s.call("EXISTS", ...part) > 0) return false;
      part = [];
    }
  }
  return true;
}

/** Validates the children. Returns an error or an empty string. */
function judgeChildren(s: Server, keys: Bytes[], args: Bytes[], jobs: number[]): Bytes {
  if (areFresh(s, keys)) return "";
  const stop = jobs.length;
  for (let i = 0; i < stop; i += 1) {
    if (s.call("EXISTS", keys[ROWS_AT + i]) === 1) return `EMQSTATE child exists ${args[jobs[i] + 1]}`;
  }
  return "";
}

/** Returns an error unless the backlog caps have room for every child. The parent is not pending yet. @cold */
function judgeBacklog(s: Server, base: Bytes, args: Bytes[], jobs: number[]): Bytes {
  const backlog = readBacklog(s, base);
  for (const at of jobs) {
    const lane = laneOf(args, at);
    if (takeRoom(s, backlog, lane) !== "") return backlogError(backlog, lane);
  }
  return "";
}

/** Type-checks the jobs' destination keys. */
function readPlaces(s: Server, base: Bytes, args: Bytes[], jobs: number[]): void {
  const call = s.call;
  const lanes: Bytes[] = [];
  for (const at of jobs) {
    const lane = laneOf(args, at);
    if (lane !== false) lanes[lanes.length] = lane;
  }
  call("ZCARD", pendingKey(base));
  call("ZCARD", scheduleKey(base));
  call("ZCARD", awaitingKey(base));
  call("ZCARD", ttlKey(base));
  readLanes(s, base, lanes, 1);
}

/** Emits events for all jobs in the flow. */
function emitAllAdded(s: Server, base: Bytes, args: Bytes[], jobs: number[]): void {
  emitAdded(s, base, args, 0, "awaiting_children");
  for (const at of jobs) emitAdded(s, base, args, at, stateOf(s, base, args, at));
}

/** Keys: row, pending, base, rows of the children. Arguments: parent, n, children. Returns n, or 0 for a duplicate. */
export function flow(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkFlow(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[2];
  const jobs = jobsOf(args);
  if (!isLaidOut(keys, args, jobs)) return s.error("ERR EMQ.FLOW keys do not match the wire-4 layout");
  if (!isJobId(args[1])) return s.error(NO_JOB_ID);
  for (const at of jobs) if (!isJobId(args[at + 1])) return s.error(NO_JOB_ID);
  if (s.call("EXISTS", keys[0]) === 1) return 0;
  const taken = judgeChildren(s, keys, args, jobs);
  if (taken !== "") return s.error(taken);
  const full = hasTenancy(s, base) ? judgeBacklog(s, base, args, jobs) : "";
  if (full !== "") return s.error(full);
  const open = isOpen(s, base);
  readPlaces(s, base, args, jobs);
  if (findAudience(s, base) > 0) emitAllAdded(s, base, args, jobs);
  writeParent(s, base, args, 0, [], jobs.length);
  const later: Record<string, boolean> = {};
  const known: Bytes[] = [];
  for (const group of groupsOf(args, jobs)) {
    const policy = args[group[0] - 1];
    const links = linkFields(base, [args[1], "", policy], 0, "");
    const entry = `${policy}\0`;
    const isDirect = isDirectShape(args[group[0]]);
    if (isDirect) writeAlike(s, base, args, group, links);
    for (const at of group) {
      const id = args[at + 1];
      known[known.length] = id;
      known[known.length] = entry;
      if (!isDirect && writeJob(s, base, args, at, links) === "scheduled") later[`s:${id}`] = true;
    }
  }
  writePairs(s, childrenKey(keys[0]), known);
  indexNewParent(s, keys[0], known);
  wakeIfClaimable(s, base, open);
  const head = s.call("ZRANGE", scheduleKey(base), 0, 0);
  if (head.length > 0 && later[`s:${head[0]}`] === true) wakeWorker(s, base);
  return jobs.length;
}
