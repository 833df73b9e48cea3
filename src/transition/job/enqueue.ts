/**
 * `ENQUEUE`: enqueues one job without a lane. Wakes no worker.
 *
 * The hash starts with exactly `state`, `attempts` and `payload`, in that order. The set member is written first,
 * because only that write can raise `WRONGTYPE`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkEnqueue } from "../check/job/enqueue.generated.ts";
import { ENQUEUE_ARG, ENQUEUE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { ENQUEUE_DUPLICATE, ENQUEUE_ENQUEUED } from "../spec-names.generated.ts";
import { createJob, isJobId, jobExists, NO_JOB_ID } from "../store/jobs/job.ts";
import { placeFewNewJobs } from "../store/states/ready.ts";

/** Keys: row, pending. Arguments: id, payload. Returns 1, or 0 for a duplicate. */
export function enqueue(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkEnqueue(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const id = args[ENQUEUE_ARG.id];
  if (!isJobId(id)) return s.error(NO_JOB_ID);
  if (jobExists(s, keys[ENQUEUE_KEY.row])) return ENQUEUE_DUPLICATE;
  placeFewNewJobs(s, keys[ENQUEUE_KEY.pending], ["0", id]);
  createJob(s, keys[ENQUEUE_KEY.row], "pending", args[ENQUEUE_ARG.payload], []);
  return ENQUEUE_ENQUEUED;
}
