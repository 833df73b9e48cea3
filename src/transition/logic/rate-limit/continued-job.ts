/** Recognises a claim that continues a job, which rate limits charged when it first started. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { readFields } from "../../store/jobs/job.ts";
import { isSuspended } from "../../store/steps/journal.ts";

/** Positions in the fields that {@link isContinued} reads. */
const STEPS = 0;
const LIMITER = 1;
const RETRY_WAIT = 2;
const CANCEL = 3;
const CLEAN_UP = 4;

/** Whether a waiting job's last run was suspended at a step or rescheduled by a named limiter. @cold */
export function isContinued(s: Server, row: Bytes, attempts: Bytes | false): boolean {
  if (attempts === false) return false;
  const fields = readFields(s, row, ["steps", "limiter", "retry_wait", "cancel", "clean_up"]);
  // This claim pays for a step's retry, unless the job has to clean up instead.
  if (fields[RETRY_WAIT] === attempts && fields[CANCEL] === false && fields[CLEAN_UP] !== "running") return false;
  const note = fields[LIMITER];
  return isSuspended(fields[STEPS], attempts) || (note !== false && note.indexOf(`${attempts} `) === 0);
}
