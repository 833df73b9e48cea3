/** A job's result as BullMQ reads it. */

import { DROPPED_RESULT } from "../../features/payload/dropped-result.ts";
import { type Bytes, textOf } from "../../protocol/bytes.ts";

/** BullMQ parses this text while it waits for a job or lists it, so a result that could not be stored is `null`. */
export function returnValueText(result: Bytes): string {
  return result.startsWith(DROPPED_RESULT) ? "null" : textOf(result);
}
