/**
 * `UPDATE`: replaces the payload, in any state; with a fencing token, only if that is current.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkUpdate } from "../check/job/update.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { UPDATE_GONE, UPDATE_OK } from "../spec-names.generated.ts";
import { allowJobWrites, readField, writeField } from "../store/jobs/job.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** Keys: row. Arguments: payload and optionally a token. Returns 1, or -1 when the job is gone. */
export function update(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkUpdate(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const attempts = readField(s, keys[0], "attempts");
  if (attempts === false) return UPDATE_GONE;
  if (args.length > 1 && !isCurrent(attempts, args[1])) return s.error("EMQSTALE update token mismatch");
  // A handler must be able to checkpoint at `maxmemory`, or the queue could not drain.
  if (args.length > 1) allowJobWrites(s, keys[0]);
  writeField(s, keys[0], "payload", args[0]);
  return UPDATE_OK;
}
