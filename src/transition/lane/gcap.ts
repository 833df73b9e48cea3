/**
 * `GCAP`: sets a lane's backlog cap, or exempts the lane from the default.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { EXEMPT_BACKLOG } from "../../protocol/shared-values.ts";
import { checkGcap } from "../check/lane/gcap.generated.ts";
import { GCAP_ARG, GCAP_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";
import { isExemptionFull, markTenancy, setFlag } from "../store/lanes/lane-defaults.ts";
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
  const base = keys[GCAP_KEY.base];
  const lane = args[GCAP_ARG.group];
  const isExempt = args.length > GCAP_ARG.exempt && args[GCAP_ARG.cap] === "0";
  const known = hasLaneCap(s, base, lane);
  if (args[GCAP_ARG.cap] !== "0" && !known && countLaneCaps(s, base) >= LANE_SETTINGS_MAX)
    return s.error(SETTINGS_FULL);
  if (isExemptionFull(s, base, lane, isExempt)) return s.error(SETTINGS_FULL);
  typeCheckSettings(s, base);
  setLaneCap(s, base, lane, args[GCAP_ARG.cap]);
  setFlag(s, base, lane, EXEMPT_BACKLOG, isExempt);
  markTenancy(s, base);
  return 1;
}
