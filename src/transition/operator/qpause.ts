/**
 * `QPAUSE`: sets the pause flag that claims check.
 *
 * Deletes before writing, so that it works at `maxmemory`.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkQpause } from "../check/operator/qpause.generated.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: meta. No arguments. Returns 1. */
export function qpause(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkQpause(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  s.call("HDEL", keys[0], "paused");
  s.call("HSET", keys[0], "paused", "1");
  return 1;
}
