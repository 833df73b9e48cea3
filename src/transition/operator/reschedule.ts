/**
 * `RESCHEDULE`: changes a scheduled job's due time.
 *
 * Its TTL deadline moves too, and a new head of the schedule wakes a worker. Deletes before writing, so that it works
 * at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { dueIn, NUMBER_MAX } from "../bound.ts";
import { checkReschedule } from "../check/operator/reschedule.generated.ts";
import { layout } from "../layout.ts";
import { isFollower } from "../logic/deduplication/follower.ts";
import { RESCHEDULE_ARG, RESCHEDULE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { RESCHEDULE_GONE, RESCHEDULE_OK } from "../spec-names.generated.ts";
import { type Attribute, readFields, replaceField } from "../store/jobs/job.ts";
import { shiftTtl, typeCheckTtls } from "../store/jobs/ttl.ts";
import { jobKey } from "../store/keys.ts";
import { isListedAsLimited, reindexAsDelayed } from "../store/lanes/away-jobs.ts";
import { demandTtlChange } from "../store/permissions.ts";
import { signalDue } from "../store/states/change.ts";
import { readDueTime, scheduleJob, unscheduleJob } from "../store/states/schedule.ts";
import { isSuspended, moveSleeps } from "../store/steps/journal.ts";

/** The job's fields. */
const JOB = layout(["state", "expires", "due", "follow_at", "attempts", "steps", "group", "limiter_wait"]);

/** Changes the earliest start of a job that also waits for its turn. `field` stores that time. */
function moveStart(
  s: Server,
  base: Bytes,
  id: Bytes,
  fields: (Bytes | false)[],
  field: Attribute,
  due: number,
): number {
  const before = fields[field === "due" ? JOB.due : JOB.follow_at];
  const expires = fields[JOB.expires];
  const from = before !== false && s.int(before, 0, NUMBER_MAX) ? s.num(before) : s.now();
  typeCheckTtls(s, base);
  replaceField(s, jobKey(base, id), field, due);
  if (expires !== false) shiftTtl(s, base, id, expires, due - from);
  return 1;
}

/** Keys: row, schedule, base. Arguments: id, mode, ms, optionally `keep`. Returns 1, or -1 when the job is gone. */
export function reschedule(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkReschedule(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[RESCHEDULE_KEY.row];
  const base = keys[RESCHEDULE_KEY.base];
  const id = args[RESCHEDULE_ARG.id];
  const fields = readFields(s, row, JOB.all);
  const state = fields[JOB.state];
  const expires = fields[JOB.expires];
  if (state === false) return RESCHEDULE_GONE;
  if (expires !== false) demandTtlChange(s, base);
  const ms = s.num(args[RESCHEDULE_ARG.ms]);
  const due = args[RESCHEDULE_ARG.mode] === "in" ? dueIn(s, ms) : ms;
  const keepsTurn = args.length > RESCHEDULE_ARG.turn;
  if (keepsTurn && state === "pending" && fields[JOB.due] !== false) return moveStart(s, base, id, fields, "due", due);
  const before = readDueTime(s, base, id);
  if (state !== "scheduled" || before === false) return s.error("EMQSTATE not scheduled");
  if (keepsTurn && isFollower(s, base, id)) return moveStart(s, base, id, fields, "follow_at", due);
  if (expires !== false) typeCheckTtls(s, base);
  const lane = fields[JOB.group];
  const isLimited = fields[JOB.limiter_wait] !== false && lane !== false && isListedAsLimited(s, base, id, lane);
  unscheduleJob(s, base, id);
  // A job at a step still resumes at its old time, because a wait may time out then.
  const isAtStep = isSuspended(fields[JOB.steps], fields[JOB.attempts]);
  if (isAtStep) moveSleeps(s, row, due);
  const at = isAtStep ? Math.min(due, s.num(before)) : due;
  scheduleJob(s, base, id, at);
  // A new due time takes a job out of a limiter's line.
  if (isLimited && at !== s.num(before)) reindexAsDelayed(s, base, id, lane, at);
  if (expires !== false) shiftTtl(s, base, id, expires, due - s.num(before));
  signalDue(s, base, id);
  return RESCHEDULE_OK;
}
