/**
 * `GCAP`: sets a lane's backlog cap, or exempts the lane from the default.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGcap } from "../check/lane/gcap.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { EXEMPT_BACKLOG, isExemptionFull, markTenancy, setFlag } from "../store/lanes/lane-defaults.ts";
import {
  countLaneCaps,
  hasLaneCap,
  LANE_SETTINGS_MAX,
  SETTINGS_FULL,
  setLaneCap,
} from "../store/lanes/lane-settings.ts";
import { typeCheckSettings } from "../store/settings.ts";

/** Keys: gcap, base. Arguments: group, cap or 0, optionally `exempt`. Returns 1. */
export function gcap(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGcap(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const base = keys[1];
  const lane = args[0];
  const isExempt = args.length > 2 && args[1] === "0";
  const known = hasLaneCap(s, base, lane);
  if (args[1] !== "0" && !known && countLaneCaps(s, base) >= LANE_SETTINGS_MAX) return s.error(SETTINGS_FULL);
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  typeCheckSettings(s, base);
  setLaneCap(s, base, lane, args[1]);
  setFlag(s, base, lane, EXEMPT_BACKLOG, isExempt);
  markTenancy(s, base);
  return 1;
}
