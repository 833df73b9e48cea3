/**
 * `QRESUME`: resumes the queue and wakes a worker.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkQresume } from "../check/operator/qresume.generated.ts";
import { QRESUME_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { clearSetting } from "../store/settings.ts";
import { beginSilentChange, endChange, noteWorkerNeeded } from "../store/states/change.ts";

/** Keys: meta, wake. No arguments. Returns 1. */
export function qresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkQresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[QRESUME_KEY.meta].slice(0, -4);
  const change = beginSilentChange(base, true);
  if (clearSetting(s, base, "paused")) noteWorkerNeeded(change);
  endChange(s, change);
  return 1;
}
