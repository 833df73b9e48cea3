/**
 * `EXPLAIN`: returns an atomic snapshot of the conditions that decide whether a job runs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkExplain } from "../check/read/explain.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { activeKey, completedKey, laneKey, metaKey } from "../store/keys.ts";

/** Where a job is. */
interface Place {
  state: Bytes;
  score: Bytes | false;
  rank: number;
}

/** Looks for a job in one set, unless it was found already. */
function findIn(s: Server, place: Place, key: Bytes, id: Bytes, state: Bytes): void {
  if (place.score !== false) return;
  place.score = s.call("ZSCORE", key, id);
  if (place.score === false) return;
  place.state = state;
  // The reply predates scoring dead jobs by failure time.
  if (state === "dead") place.score = "0";
  const rank = s.call("ZRANK", key, id);
  if (rank !== false && (state === "pending" || state === "scheduled")) place.rank = rank;
}

/** Positions in the fields that {@link explain} reads. */
const GROUP = 2;
const STATE = 8;

/** Keys: pending, active, schedule, dead, row, base. Arguments: id. Returns time, location, queue and job fields. */
export function explain(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkExplain(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[4];
  const call = s.call;
  const id = args[0];
  const base = keys[5];
  const fieldNames = ["attempts", "name", "group", "owner", "last_error", "stalled", "deferred", "cancel", "state"];
  const fields = call("HMGET", row, ...fieldNames);
  const group = fields[GROUP];
  const place: Place = { state: fields[STATE] === false ? "absent" : "unknown", score: false, rank: -1 };
  findIn(s, place, keys[0], id, "pending");
  findIn(s, place, keys[1], id, "active");
  findIn(s, place, keys[2], id, "scheduled");
  findIn(s, place, keys[3], id, "dead");
  if (fields[STATE] === "awaiting_children" && place.score === false) {
    place.state = fields[STATE];
  } else if (fields[STATE] !== false) {
    if (group !== false) findIn(s, place, laneKey(base, group), id, "pending");
    findIn(s, place, completedKey(base), id, "completed");
  }
  const paused = call("HEXISTS", metaKey(base), "paused");
  const score = place.score === false ? "" : place.score;
  const out: (Bytes | number)[] = [s.now(), place.state, score, place.rank, paused, call("ZCARD", activeKey(base))];
  for (let i = 0; i < 8; i += 1) {
    const field = fields[i];
    out[out.length] = field === false ? "" : field;
  }
  return out;
}
