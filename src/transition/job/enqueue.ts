/**
 * `ENQUEUE`: enqueues one job without a lane. Wakes no worker.
 *
 * The hash starts with exactly `state`, `attempts` and `payload`, in that order. The set member is written first,
 * because only that write can raise `WRONGTYPE`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkEnqueue } from "../check/job/enqueue.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { ENQUEUE_DUPLICATE, ENQUEUE_ENQUEUED } from "../spec-names.generated.ts";
import { createJob, isJobId, jobExists, NO_JOB_ID } from "../store/jobs/job.ts";
import { placeFewNewJobs } from "../store/states/ready.ts";

/** Keys: row, pending. Arguments: id, payload. Returns 1, or 0 for a duplicate. */
export function enqueue(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkEnqueue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[0];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  if (jobExists(s, keys[0])) return ENQUEUE_DUPLICATE;
  placeFewNewJobs(s, keys[1], ["0", id]);
  createJob(s, keys[0], "pending", args[1], []);
  return ENQUEUE_ENQUEUED;
}
