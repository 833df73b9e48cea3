/**
 * `MEASURE`: adds a worker's statistics to the current minute and hour (docs/protocol/history.md).
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkMeasure } from "../check/job/measure.generated.ts";
import { MEASURE_ARG, MEASURE_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { addStatistics, isQueueInUse } from "../store/finished/statistics.ts";

const STATS_MINUTE_MS = 60000;
const STATS_HOUR_MS = 3600000;

/** Keys: base, pending. Arguments: minute, hour, pairs of counter and amount. Returns the server time. */
export function measure(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkMeasure(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[MEASURE_KEY.base];
  const now = s.now();
  if (args[MEASURE_ARG.minute] !== `m${s.text(Math.floor(now / STATS_MINUTE_MS))}`) return now;
  if (args[MEASURE_ARG.hour] !== `h${s.text(Math.floor(now / STATS_HOUR_MS))}`) return now;
  // A late call must not recreate an obliterated queue.
  if (isQueueInUse(s, base)) addStatistics(s, base, args);
  return now;
}
