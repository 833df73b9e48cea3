/** `PASTDROP`: deletes the oldest snapshots, which an archiver has saved. It works at `maxmemory`. */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkPastdrop } from "../check/operator/pastdrop.generated.ts";
import { PASTDROP_ARG, PASTDROP_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { reviewBacklog } from "../store/history/history-state.ts";
import { dropSnapshots } from "../store/history/snapshots.ts";

/** Keys: state, base. Arguments: count, last. Returns 1, or 0 if those are no longer the oldest. */
export function pastdrop(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkPastdrop(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[PASTDROP_KEY.base];
  if (!dropSnapshots(s, base, s.num(args[PASTDROP_ARG.count]), args[PASTDROP_ARG.last])) return 0;
  reviewBacklog(s, base);
  return 1;
}
