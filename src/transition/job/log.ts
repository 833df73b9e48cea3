/**
 * `LOG`: appends a log line and keeps the newest `keep` lines, all of them for 0.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLog } from "../check/job/log.generated.ts";
import { LOG_ARG, LOG_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { LOG_GONE } from "../spec-names.generated.ts";
import { readFields } from "../store/jobs/job.ts";
import { appendLog, stampLine } from "../store/jobs/logs.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** Positions in the fields that {@link log} reads. */
const ATTEMPTS = 0;
const LOG_NEXT = 1;

/** Keys: row, row:logs. Arguments: line, keep and optionally a token. Returns the lines kept, or -1 when gone. */
export function log(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLog(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = readFields(s, keys[LOG_KEY.row], ["attempts", "log_next"]);
  const attempts = fields[ATTEMPTS];
  if (attempts === false) return LOG_GONE;
  if (args.length > LOG_ARG.token && !isCurrent(attempts, args[LOG_ARG.token]))
    return s.error("EMQSTALE log token mismatch");
  const lines = appendLog(s, keys[LOG_KEY.row], args[LOG_ARG.line], s.num(args[LOG_ARG.keep]));
  stampLine(s, keys[LOG_KEY.row], fields[LOG_NEXT], attempts, args[LOG_ARG.line]);
  return lines;
}
