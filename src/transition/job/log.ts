/**
 * `LOG`: appends a log line and keeps the newest `keep` lines, all of them for 0.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLog } from "../check/job/log.generated.ts";
import { layout } from "../layout.ts";
import { LOG_ARG, LOG_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { LOG_GONE } from "../spec-names.generated.ts";
import { readFields } from "../store/jobs/job.ts";
import { appendLog, stampLine } from "../store/jobs/logs.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** The fields that {@link log} reads. */
const JOB = layout(["attempts", "log_next"]);

/** Keys: row, row:logs. Arguments: line, keep and optionally a token. Returns the lines kept, or -1 when gone. */
export function log(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLog(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[LOG_KEY.row], JOB.all);
  const attempts = fields[JOB.attempts];
  if (attempts === false) return LOG_GONE;
  if (args.length > LOG_ARG.token && !isCurrent(attempts, args[LOG_ARG.token]))
    return s.error("EMQSTALE log token mismatch");
  const lines = appendLog(s, keys[LOG_KEY.row], args[LOG_ARG.line], s.num(args[LOG_ARG.keep]));
  stampLine(s, keys[LOG_KEY.row], fields[JOB.log_next], attempts, args[LOG_ARG.line]);
  return lines;
}
