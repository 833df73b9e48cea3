/**
 * `ADVANCE`: sets a scheduler's next occurrence unconditionally.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkAdvance } from "../check/repeat/advance.generated.ts";
import { ADVANCE_ARG, ADVANCE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { ADVANCE_ABSENT, ADVANCE_ADVANCED } from "../spec-names.generated.ts";
import { hasRecord, unindexScheduler, writeNextRun } from "../store/schedulers.ts";

/** Keys: set, record. Arguments: name, next_at. Returns 1, or 0 when there is no record. */
export function advance(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkAdvance(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const set = keys[ADVANCE_KEY.set];
  const record = keys[ADVANCE_KEY.record];
  const exists = hasRecord(s, record);
  unindexScheduler(s, set, args[ADVANCE_ARG.name]);
  if (!exists) return ADVANCE_ABSENT;
  writeNextRun(s, set, args[ADVANCE_ARG.name], args[ADVANCE_ARG.nextAt]);
  return ADVANCE_ADVANCED;
}
