/** State shared by a batch's steps: the caller's clock, job references and the change log. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { activeKey, changesKey, deduplicationKey, jobKey, metaKey, queueKey } from "../../store/keys.ts";
import { NUMBER_MAX } from "../bound.ts";
import { emitJobEvent, eventField, findAudience, publishEvent } from "../event/event.ts";

const CHANGES_DEFAULT = 10000;
const CHANGES_MIN = 100;

/** A log entry has `event` and `from` with their values, then up to 100 references with theirs. */
const ENTRY_PARTS_MAX = 204;

export interface Batch {
  readonly base: Bytes;
  /** The caller's clock. It decides due times and timestamps; leases follow the server's clock. */
  readonly now: number;
  readonly audience: number;
  /** Whether published events are also stored in the event stream. */
  readonly mirrored: boolean;
  /** Log entries, which are written last. Consecutive changes with the same event and previous state share one. */
  readonly entries: Bytes[][];
  /** The number of changes in them. */
  logged: number;
  /** 1 once a signal was written to the outbox. */
  signalled: number;
  /** Parents that could not adopt a child in this batch. */
  readonly incomplete: Record<string, boolean>;
}

export function startBatch(s: Server, base: Bytes, now: Bytes): Batch {
  const audience = findAudience(s, base);
  return {
    base,
    now: s.num(now),
    audience,
    mirrored: audience > 0 && s.call("HEXISTS", metaKey(base), "events_bytes") === 1,
    entries: [],
    logged: 0,
    signalled: 0,
    incomplete: {},
  };
}

export function orEmpty(field: Bytes | false): Bytes {
  return field === false ? "" : field;
}

export function wholeOr(s: Server, field: Bytes | false, fallback: number): number {
  return field !== false && s.int(field, 0, NUMBER_MAX) ? s.num(field) : fallback;
}

/** A reference is a job ID or an alias. Returns the ID, or an empty string. */
export function resolveRef(s: Server, base: Bytes, ref: Bytes): Bytes {
  if (ref.slice(0, 1) === "%") return orEmpty(s.call("GET", deduplicationKey(base, ref)));
  return ref !== "" && s.branded(ref) ? ref : "";
}

export function refOf(s: Server, base: Bytes, id: Bytes): Bytes {
  const alias = s.call("HGET", jobKey(base, id), "alias");
  return alias === false ? id : alias;
}

/** A write that changes nothing. After it, a server at `maxmemory` allows the call's other writes. */
export function allowWrites(s: Server, base: Bytes): void {
  s.call("ZREM", activeKey(base), "");
}

/** Type-checks the set of a state. Call before a job leaves its old state, so that an error cannot lose it. */
export function readState(s: Server, base: Bytes, state: Bytes): void {
  s.call(
    "ZCARD",
    queueKey(base, state === "scheduled" ? "schedule" : state === "awaiting_children" ? "awaiting" : state),
  );
}

/** Positions in a change log entry. */
const ENTRY_EVENT = 1;
const ENTRY_FROM = 3;

/** Appends to the change log. The call must finish with {@link endBatch}. */
export function logChange(batch: Batch, event: Bytes, ref: Bytes, from: Bytes, value: Bytes): void {
  const entries = batch.entries;
  batch.logged += 1;
  if (entries.length > 0) {
    const last = entries[entries.length - 1];
    const at = last.length;
    if (last[ENTRY_EVENT] === event && last[ENTRY_FROM] === from && at < ENTRY_PARTS_MAX) {
      last[at] = ref;
      last[at + 1] = value;
      return;
    }
  }
  const entry: Bytes[] = ["event", event, "from", from, ref, value];
  entries[entries.length] = entry;
}

/** Positions in the fields that {@link trimChanges} reads. */
const LOG_SIZE = 0;
const LOG_SINCE = 1;

/**
 * Runs after every `changes_max` changes, and deletes those from before its previous run.
 *
 * @cold
 */
function trimChanges(s: Server, batch: Batch): void {
  const key = changesKey(batch.base);
  const settings = s.call("HMGET", metaKey(batch.base), "changes_max", "changes_since");
  const most = Math.max(CHANGES_MIN, wholeOr(s, settings[LOG_SIZE], CHANGES_DEFAULT));
  s.call("XTRIM", key, "MINID", Math.min(wholeOr(s, settings[LOG_SINCE], 0), s.now()));
  // Bounds the log even if the clock stands still.
  s.call("XTRIM", key, "MAXLEN", Math.max(most, batch.logged));
  s.call("HSET", metaKey(batch.base), "changes_left", most, "changes_since", s.now());
}

export function endBatch(s: Server, batch: Batch): void {
  for (const entry of batch.entries) s.call("XADD", changesKey(batch.base), "*", ...entry);
  if (batch.logged > 0 && s.call("HINCRBY", metaKey(batch.base), "changes_left", -batch.logged) <= 0)
    trimChanges(s, batch);
}

/** Publishes an ordinary event. `logged` lets a reader of the change log skip it. @cold */
export function publishChange(s: Server, batch: Batch, event: Bytes, id: Bytes, more: Bytes[]): void {
  if (batch.audience === 0) return;
  more[more.length] = "logged";
  more[more.length] = "1";
  emitJobEvent(s, batch.base, event, id, "", more);
}

/**
 * Like {@link publishChange} without its reads, for the events of every job. `more` has two names with their values.
 *
 * @cold
 */
export function publishByRef(s: Server, batch: Batch, event: Bytes, id: Bytes, ref: Bytes, more: Bytes[]): void {
  if (batch.mirrored || ref === id) publishChange(s, batch, event, id, more);
  else {
    const fields = `${eventField(s, more[0], more[1])}${eventField(s, more[2], more[3])},"logged":"1","alias":${s.json(ref)}`;
    publishEvent(s, batch.base, event, id, fields);
  }
}

/** Returns why `token` does not hold a job's lease, or an empty string. The token `0` holds every lease. */
export function ownerFault(state: Bytes | false, owner: Bytes | false, token: Bytes): Bytes {
  if (state !== "active") return token === "0" ? "state" : "unlocked";
  return token === "0" || owner === token ? "" : "stolen";
}
