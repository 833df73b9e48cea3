/**
 * `RELEASE`: promotes one scheduled job before its due time.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRelease } from "../check/job/release.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { promoteJob } from "../logic/claim/promote-due.ts";
import { readPlace } from "../logic/claim/waiting.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { isSuccessor } from "../logic/deduplication/successor.ts";
import { isSuspended, moveSleeps } from "../logic/steps/journal.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Positions in the job's fields, after those that `promoteJob` takes. */
const STATE = 0;
const GROUP = 1;
const ATTEMPTS = 4;
const STEPS = 5;

/** Keys: row, schedule, pending, base. Arguments: id, optionally `keep`. Returns 1, or -1 when the job is gone. */
export function release(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRelease(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const fields = call("HMGET", keys[0], "state", "group", "priority", "owner", "attempts", "steps");
  if (fields[STATE] === false) return -1;
  // A delayed job in an ordered lane is already in position; only its due time blocks it.
  if (fields[STATE] === "pending" && call("HDEL", keys[0], "due") === 1) return 1;
  if (fields[STATE] !== "scheduled") return s.error("EMQSTATE not scheduled");
  if (args.length > 1 && isSuccessor(s, keys[3], args[0])) {
    call("HDEL", keys[0], "follow_at");
    return 1;
  }
  const open = isOpen(s, keys[3]);
  readPlace(s, keys[3], fields[GROUP]);
  call("ZREM", keys[1], args[0]);
  if (isSuspended(fields[STEPS], fields[ATTEMPTS])) moveSleeps(s, keys[0], s.now());
  promoteJob(s, keys[3], args[0], fields);
  pushIfClaimable(s, keys[3], open);
  return 1;
}
