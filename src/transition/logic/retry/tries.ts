/** Records when the automatic retries of a called job stop. Its worker decides that, and checks it before each one. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { TURN_TRIES_UNTIL } from "../../positions.generated.ts";
import type { Server } from "../../server.ts";
import { triesRecord } from "../../store/facts.ts";
import { replaceField } from "../../store/jobs/job.ts";
import { jobKey } from "../../store/keys.ts";
import { judge, readJobFields } from "../../store/states/acknowledgement.ts";
import { failureNumber } from "./requeue.ts";

/** Applies `count` rows of a `U` run. It ignores a job whose failure, which follows, would be rejected. @cold */
export function recordTries(s: Server, base: Bytes, args: Bytes[], from: number, count: number): void {
  const past = from + count * 3;
  for (let at = from; at < past; at += 3) {
    const row = jobKey(base, args[at]);
    const jobFields = readJobFields(s, row);
    if (judge(jobFields, args[at + TURN_TRIES_UNTIL.token], "gone", "stale") === "") {
      const record = triesRecord(s.text(failureNumber(s, jobFields)), args[at + TURN_TRIES_UNTIL.ms]);
      replaceField(s, row, "tries_until", record);
    }
  }
}
