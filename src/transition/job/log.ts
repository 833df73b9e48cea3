/**
 * `LOG`: appends a log line and keeps the newest `keep` lines, all of them for 0.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkLog } from "../check/job/log.generated.ts";
import { isCurrent } from "../logic/finish/settle.ts";
import type { Server, TransitionReply } from "../server.ts";

const LOG_STAMPS_MAX = 1000;

/** Stores a line's time, attempt and length in the job hash, so that the list stays readable for every client. */
function stampLine(s: Server, row: Bytes, next: Bytes | false, attempts: Bytes, line: Bytes): void {
  const at = next !== false && s.int(next, 0, LOG_STAMPS_MAX - 1) ? s.num(next) : 0;
  const stamp = `${s.text(s.now())} ${attempts} ${s.text(line.length)}`;
  s.call("HSET", row, `log:${s.text(at)}`, stamp, "log_next", at + 1 < LOG_STAMPS_MAX ? at + 1 : 0);
}

/** Positions in the fields that {@link log} reads. */
const ATTEMPTS = 0;
const LOG_NEXT = 1;

/** Keys: row, row:logs. Arguments: line, keep and optionally a token. Returns the lines kept, or -1 when gone. */
export function log(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkLog(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = s.call("HMGET", keys[0], "attempts", "log_next");
  const attempts = fields[ATTEMPTS];
  if (attempts === false) return -1;
  if (args.length > 2 && !isCurrent(attempts, args[2])) return s.error("EMQSTALE log token mismatch");
  const lines = s.call("RPUSH", keys[1], args[0]);
  stampLine(s, keys[0], fields[LOG_NEXT], attempts, args[0]);
  const keep = s.num(args[1]);
  if (keep === 0 || lines <= keep) return lines;
  s.call("LTRIM", keys[1], -keep, -1);
  return keep;
}
