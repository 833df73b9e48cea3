/**
 * Errors for writes that could not be persisted.
 */

import { causeText } from "../../../protocol/cause-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";

/** A write failed and the call was rolled back. */
export function notStored(folder: string, cause: unknown): EchoMQError {
  return new EchoMQError(
    "not_stored",
    `Could not write to ${folder} (${causeText(cause)}), so the call was rolled back. ` +
      "Free up space or fix the disk, then retry. You do not need to reopen the folder.",
    { cause, details: { folder } },
  );
}

/** The folder was deleted or taken over by another process. */
export function lostFolder(folder: string): EchoMQError {
  return new EchoMQError(
    "folder_in_use",
    `${folder} was removed, or another process locked it while this one was paused. Writes are disabled. ` +
      "Close this connection and reopen the folder.",
    { details: { folder } },
  );
}
