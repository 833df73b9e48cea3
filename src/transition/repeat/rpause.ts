/**
 * `RPAUSE`: pauses or resumes a scheduler.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRpause } from "../check/repeat/rpause.generated.ts";
import {
  ENDED_AT,
  FIRED_FIELD,
  isOfRevision,
  numberOf,
  pausedOccurrence,
  readRecord,
  TEMPLATE_FIELD,
  withinEnd,
} from "../logic/scheduler/repeat-record.ts";
import type { Server, TransitionReply } from "../server.ts";
import { controlChannel } from "../store/keys.ts";

/** Keys: set, record, base. Arguments: name, on or off, rev, next_at. Returns 1, 0 or -1. */
export function rpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const name = args[0];
  const score = call("ZSCORE", keys[0], name);
  const fields = readRecord(s, keys[1]);
  if (fields[TEMPLATE_FIELD] === false || score === false) return -1;
  if (!isOfRevision(s, fields, args[2])) return 0;
  const kept = pausedOccurrence(s, score, call("HGET", keys[1], "paused"));
  if ((kept !== false) === (args[1] === "on")) return 1;
  if (kept === false) {
    call("ZREM", keys[0], name);
    call("ZADD", keys[0], ENDED_AT, name);
    call("HSET", keys[1], "paused", numberOf(s, score));
    return 1;
  }
  const keptAt = numberOf(s, kept);
  const next = withinEnd(s, fields, keptAt > s.now() ? keptAt : s.num(args[3]), numberOf(s, fields[FIRED_FIELD]));
  call("PUBLISH", controlChannel(keys[2]), "r");
  call("HDEL", keys[1], "paused");
  call("ZADD", keys[0], next, name);
  return 1;
}
