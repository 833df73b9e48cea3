/**
 * `UPDATE`: replaces the payload, in any state; with a token, only for its holder.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkUpdate } from "../check/job/update.generated.ts";
import { isCurrent } from "../logic/finish/settle.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: row. Arguments: payload and optionally a token. Returns 1, or -1 when the job is gone. */
export function update(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkUpdate(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const attempts = s.call("HGET", keys[0], "attempts");
  if (attempts === false) return -1;
  if (args.length > 1 && !isCurrent(attempts, args[1])) return s.error("EMQSTALE update token mismatch");
  // A handler must be able to checkpoint at `maxmemory`, or the queue could not drain. The server lets a script
  // continue once it has written, and deleting a field that never exists counts as a write.
  if (args.length > 1) s.call("HDEL", keys[0], "");
  s.call("HSET", keys[0], "payload", args[0]);
  return 1;
}
