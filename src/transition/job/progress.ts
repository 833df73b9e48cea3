/**
 * `PROGRESS`: stores the progress and publishes it.
 *
 * Publishes first, so a missing channel permission changes nothing.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkProgress } from "../check/job/progress.generated.ts";
import { PROGRESS_ARG, PROGRESS_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { PROGRESS_GONE, PROGRESS_OK } from "../spec-names.generated.ts";
import { publishProgress } from "../store/events/events.ts";
import { countNotice, publishNotice } from "../store/events/watchers.ts";
import { readFields, writeField } from "../store/jobs/job.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** Positions in the fields that {@link progress} reads. */
const ATTEMPTS = 0;
const ALIAS = 1;
const WATCH = 2;

/** Keys: row, base. Arguments: progress, id and optionally a token. Returns 1, or -1 when the job is gone. */
export function progress(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkProgress(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[PROGRESS_KEY.row], ["attempts", "alias", "watch"]);
  const attempts = fields[ATTEMPTS];

  if (attempts === false) return PROGRESS_GONE;
  if (args.length > PROGRESS_ARG.token && !isCurrent(attempts, args[PROGRESS_ARG.token]))
    return s.error("EMQSTALE progress token mismatch");
  publishProgress(s, keys[PROGRESS_KEY.base], args[PROGRESS_ARG.id], args[PROGRESS_ARG.progress], fields[ALIAS]);
  const notices = fields[WATCH];
  if (notices !== false)
    publishNotice(
      s,
      keys[PROGRESS_KEY.base],
      args[PROGRESS_ARG.id],
      notices,
      args.length > PROGRESS_ARG.token ? "p" : "u",
      args[PROGRESS_ARG.progress],
    );
  writeField(s, keys[PROGRESS_KEY.row], "progress", args[PROGRESS_ARG.progress]);
  countNotice(s, keys[PROGRESS_KEY.row], notices);
  return PROGRESS_OK;
}
