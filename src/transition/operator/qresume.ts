/**
 * `QRESUME`: resumes the queue and wakes a worker.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkQresume } from "../check/operator/qresume.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { metaKey } from "../store/keys.ts";
import { pushSignal } from "../store/wake.ts";

/** Keys: meta, wake. No arguments. Returns 1. */
export function qresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkQresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[0].slice(0, -4);
  if (s.call("HDEL", metaKey(base), "paused") === 1) pushSignal(s, keys[1]);
  return 1;
}
