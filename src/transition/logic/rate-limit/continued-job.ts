/** Recognises a claim that continues a job, which rate limits charged when it first started. */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { readFields } from "../../store/job.ts";
import { isSuspended } from "../../store/journal.ts";

/** Positions in the fields that {@link isContinued} reads. */
const STEPS = 0;
const LIMITER = 1;

/** Whether a waiting job's last run was suspended at a step or rescheduled by a named limiter. @cold */
export function isContinued(s: Server, row: Bytes, attempts: Bytes | false): boolean {
  if (attempts === false) return false;
  const fields = readFields(s, row, ["steps", "limiter"]);
  const note = fields[LIMITER];
  return isSuspended(fields[STEPS], attempts) || (note !== false && note.indexOf(`${attempts} `) === 0);
}
