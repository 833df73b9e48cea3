/** A job's log: a list of lines, and their times in the ring of fields `log:0` to `log:999`. */

import type { Bytes } from "../../../protocol/bytes.ts";
import { LOG_STAMPS_MAX } from "../../../protocol/shared-values.ts";
import type { Server } from "../../server.ts";
import { logsKey } from "../keys.ts";
import { writeFields } from "./job.ts";

/** Stores a line's time, attempt and length in the job hash, so that the list stays readable for every client. */
export function stampLine(s: Server, row: Bytes, next: Bytes | false, attempts: Bytes, line: Bytes): void {
  const at = next !== false && s.int(next, 0, LOG_STAMPS_MAX - 1) ? s.num(next) : 0;
  const stamp = `${s.text(s.now())} ${attempts} ${s.text(line.length)}`;
  writeFields(s, row, [`log:${s.text(at)}`, stamp, "log_next", at + 1 < LOG_STAMPS_MAX ? at + 1 : 0]);
}

/** Appends a line and keeps the newest `most`, or all for 0. Returns how many are kept. */
export function appendLog(s: Server, row: Bytes, line: Bytes, most: number): number {
  const lines = s.call("RPUSH", logsKey(row), line);
  if (most === 0 || lines <= most) return lines;
  s.call("LTRIM", logsKey(row), -most, -1);
  return most;
}
