/**
 * The error of a job that has run out of time. Its last error is usually why it was late, so that becomes the cause, in
 * the format of docs/protocol/history.md.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import type { Server } from "../../server.ts";
import { orEmpty, readField } from "../../store/jobs/job.ts";

/** Returns `headline` with the job's last error as its cause. A job that is cleaning up has that text already. @cold */
export function withLastError(s: Server, row: Bytes, headline: Bytes): Bytes {
  const error = orEmpty(readField(s, row, "last_error"));
  if (error === "") return headline;
  const firstLine = `${headline}\n`;
  return `${error}\n`.indexOf(firstLine) === 0 ? error : `${firstLine}caused by ${error}`;
}
