/** Hashes text. */

import { createHash } from "node:crypto";

/** Returns the SHA-256 hash of the UTF-8 form of `text`, in hexadecimal. */
export function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}
