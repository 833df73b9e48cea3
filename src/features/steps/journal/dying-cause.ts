/**
 * What a job is dying of. The job hash does not say, because a job can be cancelled while it is already dying of an
 * error.
 */

import { textOf } from "../../../protocol/bytes.ts";
import { dyingCause, dyingRecord } from "../../../transition/store/facts.ts";
import { isCancelInText } from "../../job/facts-in-text.ts";
import type { StepJournal } from "./journal.ts";
import { FIELD } from "./journal-fields.ts";

/** Whether the crash limit has begun the clean-up: the job's own, or that of a required child. */
export function isDyingOfCrashes({ fields }: StepJournal): boolean {
  const dying = fields.get(FIELD.dying) ?? "";
  return dyingCause(dying, String(dying.length), fields.get(FIELD.dyingOf) ?? "") === "crashed";
}

/** Whether a cancelled job is dying of that. Only a worker records it. */
export function isDyingOfCancel({ fields }: StepJournal, reason: string): boolean {
  const dying = fields.get(FIELD.dying) ?? "";
  const isOf = (kind: string) => fields.get(FIELD.dyingOf) === dyingRecord(kind, String(dying.length));
  return !isOf("error") && (isOf("cancel") || isCancelInText(textOf(dying), reason));
}
