/**
 * `SRESET`: empties an active job's journal and requeues it with a fresh retry count. Buffered messages stay.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSreset } from "../check/steps/sreset.generated.ts";
import { defer } from "../logic/retry/requeue.ts";
import { counterIn, createJournal } from "../logic/steps/journal.ts";
import { resumeSteps } from "../logic/steps/resume.ts";
import type { Server, TransitionReply } from "../server.ts";
import { writePairs } from "../store/bulk.ts";
import { nestedChange } from "../store/change.ts";
import { NO_AUDIENCE } from "../store/events.ts";
import { JOB_CANCEL, judge, readHolder } from "../store/holder.ts";
import {
  childrenKey,
  childStatesKey,
  dependenciesKey,
  failedKey,
  processedKey,
  stepsKey,
  unsuccessfulKey,
} from "../store/keys.ts";
import { isOpen } from "../store/settings.ts";

/** Returns the fields and values that outlast a restart, with the next epoch. */
function lastingFields(s: Server, journal: Bytes): Bytes[] {
  const kept: Bytes[] = ["epoch", s.text(counterIn(s, s.call("HGET", journal, "epoch")) + 1)];
  for (const field of s.call("HKEYS", journal)) {
    const isCounter = field === "sent" || field === "buffered" || field === "buffered_bytes" || field === "version";
    const value = isCounter || field.slice(0, 2) === "m:" ? s.call("HGET", journal, field) : false;
    if (value !== false) {
      kept[kept.length] = field;
      kept[kept.length] = value;
    }
  }
  return kept;
}

/** Keys: row, base. Arguments: id, token, optionally the new payload. Returns 1, or 0 if the job was cancelled. */
export function sreset(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSreset(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const row = keys[0];
  const base = keys[1];
  const holder = readHolder(s, row);
  const verdict = judge(holder, args[1], "EMQSTALE job gone", "EMQSTALE step token mismatch");
  if (verdict !== "") return s.error(verdict);
  if (holder[JOB_CANCEL] !== false) return 0;
  const open = isOpen(s, base);
  if (call("HEXISTS", row, "steps") === 0) createJournal(s, row);
  const kept = lastingFields(s, stepsKey(row));
  defer(s, nestedChange(base, NO_AUDIENCE), args[0], holder, s.now());
  call("DEL", stepsKey(row), childrenKey(row), processedKey(row), unsuccessfulKey(row), failedKey(row));
  call("DEL", childStatesKey(row));
  call("SET", dependenciesKey(row), 0);
  writePairs(s, stepsKey(row), kept);
  call("HDEL", row, "stalled", "last_error");
  call("HSET", row, "steps", args[1], "suspended", "1", "deferred", args[1]);
  if (args.length > 2) call("HSET", row, "payload", args[2]);
  resumeSteps(s, base, args[0], open);
  return 1;
}
