/**
 * `SRESET`: empties an active job's journal and requeues it with a fresh retry count. Buffered messages stay.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSreset } from "../check/steps/sreset.generated.ts";
import { defer } from "../logic/retry/requeue.ts";
import { resumeSteps } from "../logic/steps/resume.ts";
import type { Server, TransitionReply } from "../server.ts";
import { nestedChange } from "../store/change.ts";
import { NO_AUDIENCE } from "../store/events.ts";
import { forgetChildren } from "../store/flows/children.ts";
import { preserveLastError } from "../store/history.ts";
import { JOB_CANCEL, judge, readHolder } from "../store/holder.ts";
import { clearFields, hasField, writeField, writeFields } from "../store/job.ts";
import { createJournal, readLastingFields, resetJournal } from "../store/journal.ts";
import { isOpen } from "../store/settings.ts";

/** Keys: row, base. Arguments: id, token, optionally the new payload. Returns 1, or 0 if the job was cancelled. */
export function sreset(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSreset(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[0];
  const base = keys[1];
  const holder = readHolder(s, row);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE step token mismatch");
  if (verdict !== "") return s.error(verdict);
  if (holder[JOB_CANCEL] !== false) return 0;
  const open = isOpen(s, base);
  if (!hasField(s, row, "steps")) createJournal(s, row);
  const kept = readLastingFields(s, row);
  defer(s, nestedChange(base, NO_AUDIENCE), args[0], holder, s.now());
  forgetChildren(s, row);
  resetJournal(s, row, kept);
  preserveLastError(s, row, "");
  clearFields(s, row, ["stalled", "last_error", "clean_up"]);
  writeFields(s, row, ["steps", args[1], "suspended", "1", "deferred", args[1]]);
  if (args.length > 2) writeField(s, row, "payload", args[2]);
  resumeSteps(s, base, args[0], open);
  return 1;
}
