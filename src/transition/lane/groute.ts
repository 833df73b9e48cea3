/**
 * `GROUTE`: routes jobs to the lane of their name while that lane has a limit, a weight or a pause.
 *
 * Claims route a name if `rate` has the fields `n` and `m<lane>`. A lane without a rate gets `m<lane>` = 0, which every
 * release reads as no rate, so older workers route it too. `s<lane>` records that the lane is counted in `n`.
 *
 * This is a separate command because `GPAUSE` and `GWEIGHT` do not declare the keys that it needs. It reads the current
 * settings, so concurrent and repeated calls agree.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGroute } from "../check/lane/groute.generated.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: rate, glimit, gweight, paused. Arguments: group. Returns 1 if a setting routes the name, otherwise 0. */
export function groute(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGroute(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const rate = keys[0];
  const lane = args[0];
  if (s.char(lane, 0) !== "@") return 0;
  const settings = call("HEXISTS", keys[1], lane) + call("HEXISTS", keys[2], lane) + call("SISMEMBER", keys[3], lane);
  const hasRate = call("HEXISTS", rate, `d${lane}`) === 1;
  // Deleting first lets the command run on a full server.
  const wasRouted = call("HDEL", rate, `s${lane}`) === 1;
  if (settings === 0) {
    if (!hasRate) call("HDEL", rate, `m${lane}`);
    if (wasRouted && call("HINCRBY", rate, "n", -1) <= 0) call("HDEL", rate, "n");
    return 0;
  }
  call("HSET", rate, `s${lane}`, "1");
  if (!hasRate) call("HSET", rate, `m${lane}`, "0");
  if (!wasRouted) call("HINCRBY", rate, "n", 1);
  return 1;
}
