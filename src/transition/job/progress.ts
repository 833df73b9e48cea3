/**
 * `PROGRESS`: stores the progress and publishes it.
 *
 * Publishes first, so a missing channel permission changes nothing.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkProgress } from "../check/job/progress.generated.ts";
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
  const fields = readFields(s, keys[0], ["attempts", "alias", "watch"]);
  const attempts = fields[ATTEMPTS];

  if (attempts === false) return PROGRESS_GONE;
  if (args.length > 2 && !isCurrent(attempts, args[2])) return s.error("EMQSTALE progress token mismatch");
  publishProgress(s, keys[1], args[1], args[0], fields[ALIAS]);
  const notices = fields[WATCH];
  if (notices !== false) publishNotice(s, keys[1], args[1], notices, args.length > 2 ? "p" : "u", args[0]);
  writeField(s, keys[0], "progress", args[0]);
  countNotice(s, keys[0], notices);
  return PROGRESS_OK;
}
