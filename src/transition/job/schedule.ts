/**
 * `SCHEDULE`: enqueues one delayed job.
 *
 * Timestamps are used unchanged, even past ones. Delays count from the server time. Wakes no worker, because it
 * declares no base key.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { dueIn } from "../bound.ts";
import { checkSchedule } from "../check/job/schedule.generated.ts";
import { SCHEDULE_ARG, SCHEDULE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { SCHEDULE_DUPLICATE, SCHEDULE_SCHEDULED } from "../spec-names.generated.ts";
import { createJob, isJobId, jobExists, NO_JOB_ID } from "../store/jobs/job.ts";
import { scheduleNewJob } from "../store/states/schedule.ts";

/** Keys: row, schedule. Arguments: id, payload, at or in, ms. Returns 1, or 0 for a duplicate. */
export function schedule(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSchedule(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[SCHEDULE_ARG.id];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  if (jobExists(s, keys[SCHEDULE_KEY.row])) return SCHEDULE_DUPLICATE;
  const ms = s.num(args[SCHEDULE_ARG.ms]);
  scheduleNewJob(s, keys[SCHEDULE_KEY.schedule], id, args[SCHEDULE_ARG.mode] === "in" ? dueIn(s, ms) : ms);
  createJob(s, keys[SCHEDULE_KEY.row], "scheduled", args[SCHEDULE_ARG.payload], []);
  return SCHEDULE_SCHEDULED;
}
