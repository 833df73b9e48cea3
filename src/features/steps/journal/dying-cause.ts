/**
 * Whether a job is dying of an error or of a cancellation. The job hash does not say, because a job can be cancelled
 * while it is already dying of an error.
 */

import { type Bytes, textOf } from "../../../protocol/bytes.ts";
import { isCancelInText } from "../../job/facts-in-text.ts";
import type { StepJournal } from "./journal.ts";
import { FIELD } from "./journal-fields.ts";

export type DyingCause = "error" | "cancel";

/** The value of `w:dying`. Releases up to 0.12.0 do not clear it, so it has the length of `dying` as a stamp. */
export function dyingRecord(cause: DyingCause, dying: Bytes): Bytes {
  return `${cause} ${dying.length}`;
}

/** Whether a cancelled job is dying of that. The server and releases up to 0.12.0 write only `dying`. */
export function isDyingOfCancel({ fields }: StepJournal, reason: string): boolean {
  const dying = fields.get(FIELD.dying) ?? "";
  const record = fields.get(FIELD.dyingOf);
  if (record === dyingRecord("error", dying)) return false;
  return record === dyingRecord("cancel", dying) || isCancelInText(textOf(dying), reason);
}
