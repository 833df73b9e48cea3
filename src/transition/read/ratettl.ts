/**
 * `RATETTL`: returns how long the queue remains rate-limited.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { NUMBER_MAX } from "../bound.ts";
import { checkRatettl } from "../check/read/ratettl.generated.ts";
import { RATETTL_ARG, RATETTL_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { readWindowCount, windowTtl } from "../store/limits/rates.ts";
import { readSetting } from "../store/settings.ts";

/** Keys: limiter, meta. Arguments: max, or 0 for the queue's. Returns the delay in ms, or 0 if not rate-limited. */
export function ratettl(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkRatettl(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[RATETTL_KEY.limiter].slice(0, -7);
  let text: Bytes | false = args[RATETTL_ARG.max];
  if (text === "0") text = readSetting(s, base, "max");
  if (text === false || !s.int(text, 1, NUMBER_MAX)) return 0;
  const count = readWindowCount(s, base);
  if (count === false || !s.int(count, 0, NUMBER_MAX) || s.num(count) < s.num(text)) return 0;
  return Math.max(0, windowTtl(s, base));
}
