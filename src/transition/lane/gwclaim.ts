/**
 * `GWCLAIM`: claims as many jobs from the next lane as its weight, with a shared lease deadline.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGwclaim } from "../check/lane/gwclaim.generated.ts";
import { BY_WEIGHT, claimLane } from "../logic/lane/lane-claim.ts";
import { GWCLAIM_ARG, GWCLAIM_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: ring, active, base. Arguments: lease_ms. Returns a list of id, payload, attempts, group. */
export function gwclaim(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGwclaim(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  return claimLane(s, keys[GWCLAIM_KEY.base], s.num(args[GWCLAIM_ARG.leaseMs]), BY_WEIGHT);
}
