/**
 * `GRATE`: sets a lane's rate limit.
 *
 * A lane starting with `@` limits a job name: claims move matching jobs without a lane into it. Any change ends the
 * lane's cooldown, and the next claim re-evaluates it.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGrate } from "../check/lane/grate.generated.ts";
import { isOpen } from "../logic/claim/pause.ts";
import { pushIfClaimable } from "../logic/claim/wake.ts";
import { isExemptionFull, LANE_SETTINGS_MAX, readLanes, SETTINGS_FULL } from "../logic/lane/lane.ts";
import { EXEMPT_RATE, setFlag } from "../logic/lane/lane-defaults.ts";
import { endLaneCooldown } from "../logic/lane/lane-review.ts";
import { burstOf, changesCounting, forgetSpent } from "../logic/rate-limit/limit.ts";
import type { Server, TransitionReply } from "../server.ts";
import { backoffKey } from "../store/keys.ts";

/** Maximum fields in `rate`. A lane needs three before any usage, and six in a sliding window. */
const FIELDS_MAX = 3 * LANE_SETTINGS_MAX;

/** Sets or removes a lane's rate limit. */
function setRate(s: Server, rate: Bytes, args: Bytes[], burst: Bytes): void {
  const call = s.call;
  const lane = args[0];
  call("HDEL", rate, `m${lane}`, `d${lane}`, `b${lane}`);
  if (args[1] === "0") {
    // Another setting still routes the name; see `GROUTE`.
    if (call("HEXISTS", rate, `s${lane}`) === 1) call("HSET", rate, `m${lane}`, "0");
    return;
  }
  call("HSET", rate, `m${lane}`, args[1], `d${lane}`, args[2]);
  if (burst !== "") call("HSET", rate, `b${lane}`, burst);
}

/** Positions in a lane's stored rate. */
const DURATION = 0;

/**
 * Keys: rate, rest, ring, wake, base. Arguments: group, max or 0, duration, way, burst, optionally `exempt`. Returns 1.
 */
export function grate(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGrate(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const call = s.call;
  const rate = keys[0];
  const base = keys[4];
  const lane = args[0];
  const before = call("HMGET", rate, `d${lane}`, `b${lane}`);
  const burst = burstOf(args, 1);
  const isWanted = args[1] !== "0";
  if (isWanted && before[DURATION] === false && call("HLEN", rate) >= FIELDS_MAX) return s.error(SETTINGS_FULL);
  const isExempt = args.length > 5 && !isWanted;
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  call("ZCARD", backoffKey(base));
  const open = isOpen(s, base);
  readLanes(s, base, [lane], 1);
  endLaneCooldown(s, base, lane);
  if (!isWanted || changesCounting(before, args[2], burst)) forgetSpent(s, base, lane);
  setRate(s, rate, args, burst);
  if (s.char(lane, 0) === "@" && isWanted !== (before[DURATION] !== false)) {
    if (call("HINCRBY", rate, "n", isWanted ? 1 : -1) <= 0) call("HDEL", rate, "n");
  }
  setFlag(s, base, lane, EXEMPT_RATE, isExempt);
  pushIfClaimable(s, base, open);
  return 1;
}
