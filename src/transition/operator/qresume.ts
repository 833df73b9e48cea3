/**
 * `QRESUME`: resumes the queue and wakes a worker.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkQresume } from "../check/operator/qresume.generated.ts";
import { push } from "../logic/claim/wake.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: meta, wake. No arguments. Returns 1. */
export function qresume(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkQresume(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  if (s.call("HDEL", keys[0], "paused") === 1) push(s, keys[1]);
  return 1;
}
