/**
 * `DUE`: returns due schedulers and the data needed to fire them. Also returns the next due time.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkDue } from "../check/repeat/due.generated.ts";
import { ENDED_AT } from "../logic/scheduler/repeat-record.ts";
import type { Server, TransitionReply } from "../server.ts";
import { queueKey, schedulerKey } from "../store/keys.ts";

/** Appends entries for up to `limit` due schedulers in a set, skipping the first `offset`. */
function addDue(s: Server, entries: Bytes[], base: Bytes, type: Bytes, offset: number, limit: number): void {
  if (limit === 0) return;
  const call = s.call;
  const set = queueKey(base, type);
  const due = call("ZRANGEBYSCORE", set, "-inf", s.now(), "LIMIT", offset, limit);
  for (const name of due) {
    const score = call("ZSCORE", set, name);
    const record = schedulerKey(set, name);
    const fields = call("HMGET", record, "every_ms", "rev", "rule", "policy", "limit", "until", "fired");
    const size = entries.length;
    entries[size] = type;
    entries[size + 1] = name;
    entries[size + 2] = score === false ? "" : score;
    for (const field of fields) entries[entries.length] = field === false ? "" : field;
  }
}

/** Returns a set's earliest future occurrence, or `ENDED_AT`. */
function comingOf(s: Server, set: Bytes): number {
  const call = s.call;
  const next = call("ZRANGEBYSCORE", set, `(${s.text(s.now())}`, "+inf", "LIMIT", 0, 1);
  if (next.length === 0) return ENDED_AT;
  const score = call("ZSCORE", set, next[0]);
  return score !== false && s.int(score, 0, ENDED_AT) ? s.num(score) : ENDED_AT;
}

/**
 * Keys: repeat, cron, base. Arguments: cron_offset, repeat_offset, limit. Returns the server time, the earliest future
 * occurrence or -1, and the due entries.
 */
export function due(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkDue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const entries: Bytes[] = [];
  const limit = s.num(args[2]);
  addDue(s, entries, keys[2], "cron", s.num(args[0]), limit);
  addDue(s, entries, keys[2], "repeat", s.num(args[1]), limit);
  const coming = Math.min(comingOf(s, keys[0]), comingOf(s, keys[1]));
  return [s.now(), coming === ENDED_AT ? -1 : coming, entries];
}
