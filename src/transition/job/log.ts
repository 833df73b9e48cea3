/**
 * `LOG`: appends a log line and keeps the newest `keep` lines, all of them for 0.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLog } from "../check/job/log.generated.ts";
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
  const fields = readFields(s, keys[0], ["attempts", "log_next"]);
  const attempts = fields[ATTEMPTS];
  if (attempts === false) return LOG_GONE;
  if (args.length > 2 && !isCurrent(attempts, args[2])) return s.error("EMQSTALE log token mismatch");
  const lines = appendLog(s, keys[0], args[0], s.num(args[1]));
  stampLine(s, keys[0], fields[LOG_NEXT], attempts, args[0]);
  return lines;
}
