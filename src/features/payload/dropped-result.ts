/** What a completed job stores, and what its readers get, if its result cannot be stored at all. */

import { type Bytes, textOf } from "../../protocol/bytes.ts";
import { lostValue } from "./lost-parts.ts";
import { headerOf } from "./payload-header.ts";

/** Is stored in place of the result, and is followed by the text of an error. */
export const DROPPED_RESULT: Bytes = headerOf("echomq.dropped");

/** The stand-in for such a result. Waiting for the job must not fail, because many results are returned by accident. */
export function droppedValue(stored: Bytes): object {
  const [headline = ""] = textOf(stored.slice(DROPPED_RESULT.length)).split("\n", 1);
  const reason = headline.replace(/^EchoMQError: /, "");
  return lostValue({ message: `The job completed, but its result could not be stored: ${reason}` });
}
