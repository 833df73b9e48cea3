/**
 * `IDSUFFIX`: stores the number from which clients derive the IDs of a scheduler's jobs.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkIdsuffix } from "../check/repeat/idsuffix.generated.ts";
import type { Server, TransitionReply } from "../server.ts";

const SUFFIX_MAX = 1048575;

/** Keys: set, record. Arguments: name, mode, suffix. Returns the stored number, or -1 when there is no record. */
export function idsuffix(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkIdsuffix(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  if (s.call("HEXISTS", keys[1], "template") === 0) return -1;
  const stored = s.call("HGET", keys[1], "id_suffix");
  if (args[1] === "create" && stored !== false && s.int(stored, 0, SUFFIX_MAX)) return s.num(stored);
  s.call("HSET", keys[1], "id_suffix", args[2]);
  return s.num(args[2]);
}
