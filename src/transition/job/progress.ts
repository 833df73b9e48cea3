/**
 * `PROGRESS`: stores the progress and publishes it.
 *
 * Publishes first, so a missing channel permission changes nothing.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkProgress } from "../check/job/progress.generated.ts";
import { isCurrent } from "../logic/finish/settle.ts";
import type { Server, TransitionReply } from "../server.ts";
import { eventsChannel } from "../store/keys.ts";

/** Positions in the fields that {@link progress} reads. */
const ATTEMPTS = 0;
const ALIAS = 1;

/** Keys: row, base. Arguments: progress, id and optionally a token. Returns 1, or -1 when the job is gone. */
export function progress(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkProgress(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const fields = s.call("HMGET", keys[0], "attempts", "alias");
  const attempts = fields[ATTEMPTS];
  const alias = fields[ALIAS] === false ? "" : `,"alias":${s.json(fields[ALIAS])}`;
  if (attempts === false) return -1;
  if (args.length > 2 && !isCurrent(attempts, args[2])) return s.error("EMQSTALE progress token mismatch");
  const job = s.json(args[1]);
  const progress = s.json(args[0]);
  s.call("PUBLISH", eventsChannel(keys[1]), `{"event":"progress","job":${job},"progress":${progress}${alias}}`);
  s.call("HSET", keys[0], "progress", args[0]);
  return 1;
}
