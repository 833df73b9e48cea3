/** Which of a job's keys history keeps. Clients need this too, to read them. */

import type { Bytes } from "../../../protocol/bytes.ts";

/** The related keys that a snapshot keeps: all but the lock of protocol 3, which expires. */
export const SNAPSHOT_PARTS = [
  "logs",
  "dependencies",
  "processed",
  "failed",
  "unsuccessful",
  "children",
  "parents",
  "steps",
  "sent",
  "states",
];

/** Returns the type of the key of one of {@link SNAPSHOT_PARTS}, or of the job's hash for an empty string. */
export function typeOfPart(part: Bytes): Bytes {
  if (part === "logs") return "list";
  if (part === "dependencies") return "string";
  return part === "sent" || part === "states" ? "zset" : "hash";
}
