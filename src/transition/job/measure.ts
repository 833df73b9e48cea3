/**
 * `MEASURE`: adds a worker's statistics to the current minute and hour (docs/protocol/history.md).
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkMeasure } from "../check/job/measure.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { activeKey, metricsKey, metricsMinutesKey, ringKey, scheduleKey } from "../store/keys.ts";

const STATS_NAMES_MAX = 50;
const OTHER_NAME = "{other}";

const STATS_MINUTE_MS = 60000;
const STATS_HOUR_MS = 3600000;

/** Three hours and eight days. */
const MINUTES_TTL_MS = 10800000;
const HOURS_TTL_MS = 691200000;

/** Returns the name to count under, and registers it if the period has room. */
function countedName(s: Server, key: Bytes, name: Bytes): Bytes {
  if (!s.name(name)) return OTHER_NAME;
  if (s.call("HEXISTS", key, `name:${name}`) === 1) return name;
  if (s.call("HINCRBY", key, "names", 1) > STATS_NAMES_MAX) return OTHER_NAME;
  s.call("HSET", key, `name:${name}`, "1");
  return name;
}

/** Adds all amounts to one period. */
function addAmounts(s: Server, key: Bytes, args: Bytes[]): void {
  const stop = args.length;
  let last = "";
  let counted = OTHER_NAME;
  for (let i = 2; i < stop; i += 2) {
    const name = args[i].slice(4);
    if (name !== last) counted = countedName(s, key, name);
    last = name;
    s.call("HINCRBY", key, `${args[i].slice(0, 3)}:${counted}`, s.num(args[i + 1]));
  }
}

/** Keys: base, pending. Arguments: minute, hour, pairs of counter and amount. Returns the server time. */
export function measure(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkMeasure(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const base = keys[0];
  const now = s.now();
  if (args[0] !== `m${s.text(Math.floor(now / STATS_MINUTE_MS))}`) return now;
  if (args[1] !== `h${s.text(Math.floor(now / STATS_HOUR_MS))}`) return now;
  // A late call must not recreate an obliterated queue.
  const finished = call("EXISTS", metricsKey(base, "completed"), metricsKey(base, "failed"));
  if (finished === 0 && call("EXISTS", scheduleKey(base), activeKey(base), keys[1], ringKey(base)) === 0) return now;
  const minute = metricsMinutesKey(base, args[0]);
  const hour = metricsMinutesKey(base, args[1]);
  call("HLEN", minute);
  call("HLEN", hour);
  addAmounts(s, minute, args);
  call("PEXPIRE", minute, MINUTES_TTL_MS);
  addAmounts(s, hour, args);
  call("PEXPIRE", hour, HOURS_TTL_MS);
  return now;
}
