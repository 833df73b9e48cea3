/**
 * `UPDATE`: replaces the payload, in any state; with a fencing token, only if that is current.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkUpdate } from "../check/job/update.generated.ts";
import { UPDATE_ARG, UPDATE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { UPDATE_GONE, UPDATE_OK } from "../spec-names.generated.ts";
import { allowJobWrites, readField, writeField } from "../store/jobs/job.ts";
import { isCurrent } from "../store/states/acknowledgement.ts";

/** Keys: row. Arguments: payload and optionally a token. Returns 1, or -1 when the job is gone. */
export function update(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkUpdate(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const attempts = readField(s, keys[UPDATE_KEY.row], "attempts");
  if (attempts === false) return UPDATE_GONE;
  if (args.length > UPDATE_ARG.token && !isCurrent(attempts, args[UPDATE_ARG.token]))
    return s.error("EMQSTALE update token mismatch");
  // A handler must be able to checkpoint at `maxmemory`, or the queue could not drain.
  if (args.length > UPDATE_ARG.token) allowJobWrites(s, keys[UPDATE_KEY.row]);
  writeField(s, keys[UPDATE_KEY.row], "payload", args[UPDATE_ARG.payload]);
  return UPDATE_OK;
}
