/**
 * `IDSUFFIX`: stores the number from which clients derive the IDs of a scheduler's jobs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkIdsuffix } from "../check/repeat/idsuffix.generated.ts";
import { IDSUFFIX_ARG, IDSUFFIX_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { IDSUFFIX_SUFFIX_MAX } from "../spec-names.generated.ts";
import { hasRecord, readRecordField, writeRecordFields } from "../store/schedulers.ts";

/** Keys: set, record. Arguments: name, mode, suffix. Returns the stored number, or -1 when there is no record. */
export function idsuffix(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkIdsuffix(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const record = keys[IDSUFFIX_KEY.record];
  if (!hasRecord(s, record)) return -1;
  const stored = readRecordField(s, record, "id_suffix");
  if (args[IDSUFFIX_ARG.mode] === "create" && stored !== false && s.int(stored, 0, IDSUFFIX_SUFFIX_MAX))
    return s.num(stored);
  writeRecordFields(s, record, ["id_suffix", args[IDSUFFIX_ARG.suffix]]);
  return s.num(args[IDSUFFIX_ARG.suffix]);
}
