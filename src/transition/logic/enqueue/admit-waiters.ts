/**
 * Records the callers that wait for the rows of an `ADMIT` with the letter `r`.
 *
 * A row that added no job waits for the job that took its place. Marking it in the same operation leaves that job no
 * time to finish unnoticed.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { layout } from "../../layout.ts";
import { ADMIT_RUN } from "../../positions.generated.ts";
import type { Server } from "../../server.ts";
import { ADMIT_ALIAS_HELD, ADMIT_LETTER_RESULT_WAIT, ADMIT_REPLACED_WAITING } from "../../spec-names.generated.ts";
import { addWaiter } from "../../store/finished/results.ts";
import { readFields } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { type Admission, offsetOf } from "./admission.ts";

/** The job's fields. */
const JOB = layout(["state", "wait", "waiters"]);

function markUnfinished(s: Server, row: Bytes, ms: number): void {
  const fields = readFields(s, row, JOB.all);
  const state = fields[JOB.state];
  if (state !== false && state !== "completed" && state !== "dead")
    addWaiter(s, row, fields[JOB.wait], fields[JOB.waiters], ms);
}

/**
 * Marks the awaited jobs, after all other writes. Exceptions are sorted by position.
 *
 * @cold
 */
export function markAwaited(s: Server, admission: Admission, args: Bytes[]): void {
  const exceptions = admission.exceptions;
  let next = 0;
  let position = 0;
  let at = 0;
  while (at < args.length) {
    const waitAt = offsetOf(args[at], ADMIT_LETTER_RESULT_WAIT);
    const width = 2 + args[at].length;
    const past = at + ADMIT_RUN.rows + s.num(args[at + ADMIT_RUN.count]) * width;
    for (let row = at + 2; row < past; row += width) {
      let id = args[row];
      if (next < exceptions.length && (exceptions[next] as number) === position) {
        const verdict = exceptions[next + 1] as (Bytes | number)[];
        const code = verdict[0] as number;
        // These three verdicts name the job that takes the place of the row.
        if (code >= ADMIT_ALIAS_HELD && code <= ADMIT_REPLACED_WAITING) id = verdict[1] as Bytes;
        next += 2;
      }
      if (waitAt > 0) markUnfinished(s, jobKey(admission.base, id), s.num(args[row + waitAt]));
      position += 1;
    }
    at = past;
  }
}
