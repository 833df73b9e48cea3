/**
 * `PROGRESS`: stores the progress and publishes it.
 *
 * Publishes first, so a missing channel permission changes nothing.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkProgress } from "../check/job/progress.generated.ts";
import { layout } from "../layout.ts";
import { PROGRESS_ARG, PROGRESS_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { PROGRESS_GONE, PROGRESS_OK } from "../spec-names.generated.ts";
import { publishProgress } from "../store/events/events.ts";
import { countNotice, publishNotice } from "../store/events/watchers.ts";
import { readFields, writeField } from "../store/jobs/job.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** The fields that {@link progress} reads. */
const JOB = layout(["attempts", "alias", "watch"]);

/** Keys: row, base. Arguments: progress, id and optionally a token. Returns 1, or -1 when the job is gone. */
export function progress(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkProgress(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[PROGRESS_KEY.row];
  const base = keys[PROGRESS_KEY.base];
  const id = args[PROGRESS_ARG.id];
  const value = args[PROGRESS_ARG.progress];
  const fields = readFields(s, row, JOB.all);
  const attempts = fields[JOB.attempts];

  if (attempts === false) return PROGRESS_GONE;
  if (args.length > PROGRESS_ARG.token && !isCurrent(attempts, args[PROGRESS_ARG.token]))
    return s.error("EMQSTALE progress token mismatch");
  publishProgress(s, base, id, value, fields[JOB.alias]);
  const notices = fields[JOB.watch];
  if (notices !== false) publishNotice(s, base, id, notices, args.length > PROGRESS_ARG.token ? "p" : "u", value);
  writeField(s, row, "progress", value);
  countNotice(s, row, notices);
  return PROGRESS_OK;
}
