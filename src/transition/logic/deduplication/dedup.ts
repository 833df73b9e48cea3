/**
 * Releases a job's names (deduplication ID and alias) and its successor.
 *
 * Read the names before the first write and release them after the last. The deduplication ID is released when the job
 * finishes. The alias lasts as long as the job hash, so retained jobs can be looked up. A key is deleted only if it
 * still points to this job. A job without the `dedup` field has neither name; with only an alias, the field is empty.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { pushIfHead } from "../claim/wake.ts";

/** The schedule score of a successor. It is never due, until its predecessor finishes or it is promoted. */
export const PARKED_AT = 9007199254740991;

/** What a finishing job releases. */
export interface Names {
  /** Keys that point to the job. */
  readonly keys: Bytes[];
  /** The deduplication key to pass on, and the successor's ID; empty for none. */
  readonly key: Bytes;
  readonly next: Bytes;
  /** The successor's earliest start time, or `false`. */
  readonly at: Bytes | false;
  /** The alias key that the successor waits for; empty for none. */
  readonly alias: Bytes;
}

/** Whether a key is free once the job `id` has finished. */
function isFree(held: Bytes | false, id: Bytes): boolean {
  return held === false || held === id;
}

/**
 * Reads a finishing job's names. `rowGoes` means its hash and alias are deleted too.
 *
 * @cold
 */
function readNamesOf(s: Server, base: Bytes, id: Bytes, dedup: Bytes, rowGoes: boolean): Names {
  const call = s.call;
  const own = call("HMGET", `${base}job:${id}`, "alias", "next");
  const keys: Bytes[] = [];
  let key = dedup === "" ? "" : `${base}de:${dedup}`;
  const holder = key === "" ? false : call("GET", key);
  if (holder === id) keys[0] = key;
  if (!isFree(holder, id)) key = "";
  if (rowGoes && own[0] !== false && own[0] !== "") {
    const alias = `${base}de:${own[0]}`;
    if (call("GET", alias) === id) keys[keys.length] = alias;
  }
  const next = own[1];
  if (next === false) return { keys, key, next: "", at: false, alias: "" };
  const fields = call("HMGET", `${base}job:${next}`, "state", "alias", "follow_at", "dedup");
  // A successor under another name (this job's alias) would never release this one.
  if (fields[3] !== dedup) key = "";
  const score = call("ZSCORE", `${base}schedule`, next);
  if (fields[0] !== "scheduled" || score === false || s.num(score) !== PARKED_AT) {
    return { keys, key, next: "", at: false, alias: "" };
  }
  let alias = "";
  if (fields[1] !== false && fields[1] !== "") {
    alias = `${base}de:${fields[1]}`;
    if (!isFree(call("GET", alias), id)) alias = "";
  }
  return { keys, key, next, at: fields[2], alias };
}

/**
 * Reads a finishing job's names before the first write; `false` for none. `rowGoes` means its hash and alias are
 * deleted too.
 */
export function readNames(s: Server, base: Bytes, id: Bytes, dedup: Bytes | false, rowGoes: boolean): Names | false {
  return dedup === false ? false : readNamesOf(s, base, id, dedup, rowGoes);
}

/**
 * Makes a successor due and passes it the name. Normal promotion moves it, so this step need not handle lanes.
 *
 * @cold
 */
function startNext(s: Server, base: Bytes, names: Names): void {
  const call = s.call;
  const next = names.next;
  const now = s.now();
  call("HDEL", `${base}job:${next}`, "follows", "follow_at");
  if (names.key !== "") call("SET", names.key, next);
  if (names.alias !== "") call("SET", names.alias, next);
  call("ZADD", `${base}schedule`, names.at === false ? now : Math.max(now, s.num(names.at)), next);
  pushIfHead(s, base, next);
}

/** Releases a finished job's names and its successor. */
export function releaseNames(s: Server, base: Bytes, names: Names | false): void {
  if (names === false) return;
  if (names.keys.length > 0) s.call("DEL", ...names.keys);
  if (names.next !== "") startNext(s, base, names);
}

/**
 * Plans the release of a successor whose predecessor is missing, finished or not linked to it; otherwise `false`. Read
 * before the first write and release after the last.
 */
export function readStray(s: Server, base: Bytes, id: Bytes): Names | false {
  const call = s.call;
  const own = call("HMGET", `${base}job:${id}`, "state", "follows", "follow_at", "dedup", "alias");
  const leader = own[1];
  const score = call("ZSCORE", `${base}schedule`, id);
  if (own[0] !== "scheduled" || leader === false || score === false || s.num(score) !== PARKED_AT) return false;
  const led: (Bytes | false)[] = s.branded(leader) ? call("HMGET", `${base}job:${leader}`, "state", "next") : [false];
  const isOver = led[0] === false || led[0] === "dead" || led[0] === "completed";
  if (!isOver && led[1] === id) return false;
  let key = own[3] === false || own[3] === "" ? "" : `${base}de:${own[3]}`;
  let alias = own[4] === false || own[4] === "" ? "" : `${base}de:${own[4]}`;
  // The predecessor keeps its name until it finishes.
  const holder = isOver ? leader : id;
  if (key !== "" && !isFree(call("GET", key), holder)) key = "";
  if (alias !== "" && !isFree(call("GET", alias), holder)) alias = "";
  call("LLEN", `${base}wake`);
  return { keys: [], key, next: id, at: own[2], alias };
}

/**
 * Reads the alias keys of retained jobs about to be deleted; their other names are already released. Call before the
 * first write.
 */
export function aliasesOf(s: Server, base: Bytes, ids: Bytes[]): Bytes[] {
  const call = s.call;
  const keys: Bytes[] = [];
  for (const id of ids) {
    const fields = call("HMGET", `${base}job:${id}`, "dedup", "alias");
    if (fields[0] !== false && fields[1] !== false) {
      const alias = `${base}de:${fields[1]}`;
      if (call("GET", alias) === id) keys[keys.length] = alias;
    }
  }
  return keys;
}
