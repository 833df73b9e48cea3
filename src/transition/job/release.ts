/**
 * `RELEASE`: promotes one scheduled job before its due time.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkRelease } from "../check/job/release.generated.ts";
import { isFollower } from "../logic/deduplication/follower.ts";
import type { Server, TransitionReply } from "../server.ts";
import { RELEASE_GONE, RELEASE_OK } from "../spec-names.generated.ts";
import { clearField, readFields } from "../store/jobs/job.ts";
import { beginChange, endChange } from "../store/states/change.ts";
import { toReadyWhenDue } from "../store/states/destination.ts";
import { fromSchedule } from "../store/states/origin.ts";
import { changeState } from "../store/states/state.ts";
import { endBackoffs, isSuspended, moveSleeps } from "../store/steps/journal.ts";

/** Positions in the job's fields. */
const STATE = 0;
const GROUP = 1;
const PRIORITY = 2;
const OWNER = 3;
const ATTEMPTS = 4;
const STEPS = 5;

/**
 * Keys: row, schedule, pending, base. Arguments: id, optionally `keep` and a token. Returns 1, or -1 when the job is
 * gone.
 *
 * A caller that wants to end only a backoff passes the token of the run that failed. If the job has run since, it may
 * now be in a sleep or a delay of its own, which must not be cut short.
 */
export function release(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRelease(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[0], ["state", "group", "priority", "owner", "attempts", "steps"]);
  if (fields[STATE] === false) return RELEASE_GONE;
  const isRetry = args.length > 2;
  if (isRetry && (fields[STATE] !== "scheduled" || fields[ATTEMPTS] !== args[2]))
    return s.error("EMQSTATE not scheduled");
  // A delayed job in an ordered lane is already in position; only its due time blocks it.
  if (fields[STATE] === "pending" && clearField(s, keys[0], "due")) return RELEASE_OK;
  if (fields[STATE] !== "scheduled") return s.error("EMQSTATE not scheduled");
  if (args.length > 1 && isFollower(s, keys[3], args[0])) {
    clearField(s, keys[0], "follow_at");
    return RELEASE_OK;
  }
  const change = beginChange(s, keys[3]);
  changeState(s, change, fromSchedule(args[0], fields[GROUP], fields[PRIORITY]), toReadyWhenDue(false), []);
  // An owner left by another implementation would validate an old token.
  if (fields[OWNER] !== false) clearField(s, keys[0], "owner");
  const isAtStep = isSuspended(fields[STEPS], fields[ATTEMPTS]);
  if (isAtStep && isRetry) endBackoffs(s, keys[0]);
  else if (isAtStep) moveSleeps(s, keys[0], s.now());
  endChange(s, change);
  return RELEASE_OK;
}
