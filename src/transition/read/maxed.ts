/**
 * `MAXED`: checks whether the queue is at its concurrency limit.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkMaxed } from "../check/read/maxed.generated.ts";
import { MAXED_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { countOf } from "../store/jobs/job.ts";
import { readSetting } from "../store/settings.ts";
import { countActive } from "../store/states/leases.ts";

/** Keys: meta, active. No arguments. Returns 0, or an error at the concurrency limit. */
export function maxed(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkMaxed(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[MAXED_KEY.meta].slice(0, -4);
  const ceiling = countOf(s, readSetting(s, base, "concurrency"));
  if (ceiling > 0 && countActive(s, base) >= ceiling) return s.error("EMQRATE at concurrency ceiling");
  return 0;
}
