/**
 * Completes jobs: a run of them together where possible, and otherwise one by one.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { removeMembers } from "../bulk.ts";
import { readPlace } from "../claim/waiting.ts";
import { readNames, releaseNames } from "../deduplication/dedup.ts";
import { emitCompleted } from "../event/event.ts";
import {
  type Completions,
  noCompletions,
  noteEnd,
  noteRun,
  notifyCompleted,
  notifyRunCompleted,
} from "../flow/notify-parents.ts";
import { planReleases, releaseLanes } from "../lane/lane-release.ts";
import { deleteRow, deleteRows } from "../row.ts";
import { readTally, tally } from "./counters.ts";
import { JOB_DEDUP, JOB_LANE, JOB_OWNER, JOB_PARENT, JOB_STARTED_AT, JOB_WAIT } from "./job-fields.ts";
import { evictCompleted, listCompleted, markCompleted } from "./keep-completed.ts";
import { doneOutcome, leaveOutcome, notifyResult, waitedUntil } from "./result.ts";
import { keep, type Terms } from "./retention.ts";
import { endLease, judge, leavePlace, readHolder } from "./settle.ts";
import { defaultTerms, except, type Settled } from "./settled.ts";

/**
 * Completes one job and applies retention. `holder` comes from `readHolder`. Returns the verdict, or an empty string on
 * success.
 *
 * @cold
 */
export function completeOne(
  s: Server,
  base: Bytes,
  id: Bytes,
  token: Bytes,
  holder: (Bytes | false)[],
  result: Bytes | false,
  terms: Terms,
): Bytes {
  const call = s.call;
  const row = `${base}job:${id}`;
  const verdict = judge(holder, token, "0", "EMQSTALE complete token mismatch");
  if (verdict !== "") return verdict;
  const isKept = terms.doneCount > 0;
  const names = readNames(s, base, id, holder[JOB_DEDUP], !isKept);
  readPlace(s, base, holder[JOB_LANE]);
  readTally(s, base, "completed");
  if (isKept) {
    call("ZCARD", `${base}completed`);
    call("ZCARD", `${base}expiry`);
  }
  const until = waitedUntil(s, holder[JOB_WAIT], terms.resultMs);
  if (until > 0) notifyResult(s, base, id, result, terms.resultMs);
  const notice = noteEnd(s, base, id, holder[JOB_PARENT], "done", "", terms.wakes, false);
  if (terms.audience > 0) emitCompleted(s, base, terms.audience, id, token, holder[JOB_DEDUP], result);
  if (isKept) {
    endLease(s, base, id, holder);
    const owner = holder[JOB_OWNER];
    if (owner === false || owner === "" || holder[JOB_STARTED_AT] === false)
      call("HSET", row, "state", "completed", "finished_at", s.now());
    else call("HSET", row, "state", "completed", "finished_at", s.now(), "worker", owner);
    if (result !== false) call("HSET", row, "result", result);
    keep(s, base, "completed", id, terms.doneMs);
  } else {
    leavePlace(s, base, id, holder);
    deleteRow(s, row);
  }
  tally(s, base, "completed", 1);
  notifyCompleted(s, base, notice, result);
  releaseNames(s, base, names);
  if (until > 0) leaveOutcome(s, base, id, doneOutcome(result), until);
  return "";
}

/**
 * Slow path for completing a job that is stalled, named, awaited or missing. Returns
 * the verdict, and adds it to the exceptions unless empty.
 *
 * @cold
 */
function completeOther(
  s: Server,
  base: Bytes,
  settled: Settled,
  args: Bytes[],
  at: number,
  width: number,
  position: number,
): Bytes {
  const terms = settled.terms === false ? defaultTerms(settled) : settled.terms;
  const result = width > 2 ? args[at + 2] : false;
  const holder = readHolder(s, `${base}job:${args[at]}`);
  const verdict = completeOne(s, base, args[at], args[at + 1], holder, result, terms);
  if (verdict !== "") except(settled, position, verdict);
  return verdict;
}

/** An active job that is about to be completed. */
interface Kept {
  readonly id: Bytes;
  readonly token: Bytes;
  readonly row: Bytes;
  /** The worker to record; empty for a job without history. */
  readonly worker: Bytes;
  readonly result: Bytes | false;
}

/** Stores jobs that have left `active` as completed. Returns how many are new in `completed`. */
function keepAll(s: Server, base: Bytes, jobs: Kept[], keepMs: number): number {
  const ids: Bytes[] = [];
  for (const job of jobs) {
    markCompleted(s, job.row, job.worker, job.result);
    ids[ids.length] = job.id;
  }
  return listCompleted(s, base, ids, keepMs);
}

/** A run's completions, collected before any is written. */
interface Ending {
  /** Ids that leave `active`. */
  readonly members: Bytes[];
  /** The hash keys of the completed jobs. */
  readonly rows: Bytes[];
  readonly groups: Bytes[];
  /** The jobs' details, gathered only if they are retained or have subscribers. */
  readonly jobs: Kept[];
  /** Jobs with parents; a shared empty list until needed. */
  children: Completions | false;
}

/** Collects the lane and parent updates of one completion. */
function gatherLinks(ending: Ending, holder: (Bytes | false)[], args: Bytes[], at: number, width: number): void {
  const group = holder[2];
  const parent = holder[5];
  if (group !== false) ending.groups[ending.groups.length] = group;
  if (parent === false) return;
  const kids = ending.children === false ? noCompletions() : ending.children;
  const next = kids.ids.length;
  kids.ids[next] = args[at];
  kids.parents[next] = parent;
  kids.results[next] = width > 2 ? args[at + 2] : false;
  ending.children = kids;
}

/**
 * Deletes these jobs' parent links.
 *
 * @cold
 */
function deleteParents(s: Server, base: Bytes, ids: Bytes[]): void {
  const call = s.call;
  for (const id of ids) call("DEL", `${base}job:${id}:parents`);
}

/**
 * Completes the gathered jobs of a run of `count` acknowledgements: leases, hashes, counters, then eviction.
 * `retention` is `false` if completed jobs are deleted.
 */
function endRun(
  s: Server,
  base: Bytes,
  audience: number,
  ending: Ending,
  retention: Terms | false,
  count: number,
): void {
  const completed = ending.rows.length;
  const releases = ending.groups.length > 0 ? planReleases(s, base, ending.groups) : false;
  if (completed > 0) readTally(s, base, "completed");
  let size = retention === false ? 0 : s.call("ZCARD", `${base}completed`);
  const hasExpiry = retention !== false && s.call("ZCARD", `${base}expiry`) + retention.doneMs > 0;
  const children = ending.children;
  const allLinks = children === false ? [] : noteRun(s, base, children);
  if (audience > 0)
    for (const job of ending.jobs) emitCompleted(s, base, audience, job.id, job.token, false, job.result);
  removeMembers(s, `${base}active`, ending.members);
  if (completed > 0) {
    if (retention === false) deleteRows(s, ending.rows, true);
    else size += keepAll(s, base, ending.jobs, retention.doneMs);
    if (children !== false) deleteParents(s, base, children.ids);
    if (releases !== false) releaseLanes(s, base, ending.groups, releases);
    tally(s, base, "completed", completed);
    if (children !== false) notifyRunCompleted(s, base, allLinks, children.results);
  }
  if (retention !== false) evictCompleted(s, base, size - retention.doneCount, count, hasExpiry);
}

/**
 * Builds the ID lookup table once IDs stop ascending.
 *
 * @cold
 */
function tabulateRows(seen: Record<string, boolean>, rows: Bytes[]): void {
  for (const row of rows) seen[row] = true;
}

/** Reads the fields needed to complete a job. A retained job also needs its owner and start time. */
function readCompleting(s: Server, row: Bytes, keeps: boolean): (Bytes | false)[] {
  if (keeps)
    return s.call("HMGET", row, "attempts", "state", "group", "dedup", "wait", "parent", "owner", "started_at");
  return s.call("HMGET", row, "attempts", "state", "group", "dedup", "wait", "parent");
}

/** Whether a job can be completed together with others: it is active under this token, unnamed and not awaited. */
function isOrdinary(holder: (Bytes | false)[], token: Bytes, terms: Terms | false): boolean {
  if (holder[0] !== token || token === "0" || holder[1] !== "active") return false;
  if (holder[3] !== false || holder[4] !== false) return false;
  return terms === false || (terms.resultMs === 0 && (terms.doneCount <= 0 || holder[5] === false));
}

/** Describes the completion at `at`. `holder` has the owner and start time only if the job is retained. */
function detailsOf(row: Bytes, holder: (Bytes | false)[], args: Bytes[], at: number, width: number): Kept {
  const owner = holder.length > 6 && holder[7] !== false ? holder[6] : false;
  return {
    id: args[at],
    token: args[at + 1],
    row,
    worker: owner === false ? "" : owner,
    result: width > 2 ? args[at + 2] : false,
  };
}

/**
 * The verdict on a job that this run has already completed.
 *
 * @cold
 */
function repeatVerdict(attempts: Bytes | false, token: Bytes, keeps: boolean): Bytes {
  if (!keeps) return "0";
  return attempts === token ? "EMQSTATE job is not active" : "EMQSTALE complete token mismatch";
}

/**
 * Completes a run of jobs. A repeated ID is reported as missing or finished. Ascending IDs are unique, so a lookup
 * table is built only when the order breaks.
 */
export function completeRun(
  s: Server,
  base: Bytes,
  settled: Settled,
  args: Bytes[],
  from: number,
  width: number,
  position: number,
): void {
  const past = from + s.num(args[from - 1]) * width;
  const prefix = `${base}job:`;
  const members: Bytes[] = [];
  const rows: Bytes[] = [];
  const ending: Ending = { members, rows, groups: [], jobs: [], children: false };
  const seen: Record<string, boolean> = {};
  let ascends = true;
  let last = "";
  const terms = settled.terms;
  const keeps = terms !== false && terms.doneCount > 0;
  const audience = settled.audience;
  let place = position;
  let leaving = 0;
  let completed = 0;
  for (let at = from; at < past; at += width) {
    const id = args[at];
    const row = `${prefix}${id}`;
    const token = args[at + 1];
    const holder = readCompleting(s, row, keeps);
    if (ascends && id <= last) {
      tabulateRows(seen, rows);
      ascends = false;
    }
    if (!ascends && seen[row] === true) {
      except(settled, place, repeatVerdict(holder[0], token, keeps));
    } else if (isOrdinary(holder, token, terms)) {
      if (!ascends) seen[row] = true;
      last = id;
      members[leaving] = id;
      rows[completed] = row;
      leaving += 1;
      completed += 1;
      if (keeps || audience > 0) ending.jobs[completed - 1] = detailsOf(row, holder, args, at, width);
      gatherLinks(ending, holder, args, at, width);
    } else if (completeOther(s, base, settled, args, at, width, place) === "0") {
      // A missing job may have left a member in `active`, so remove that too.
      members[leaving] = id;
      leaving += 1;
    }
    place += 1;
  }
  endRun(s, base, audience, ending, keeps ? terms : false, place - position);
}
