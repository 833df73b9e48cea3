/**
 * `GWCLAIM`: claims as many jobs from the next lane as its weight, with a shared lease deadline.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGwclaim } from "../check/lane/gwclaim.generated.ts";
import { startClaim } from "../logic/claim/claim.ts";
import { BY_WEIGHT, claimLane, gateOf, LANE_JOBS_MAX, laneJobs } from "../logic/lane/lane-claim.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: ring, active, base. Arguments: lease_ms. Returns a list of id, payload, attempts, group. */
export function gwclaim(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const refusal = checkGwclaim(s, keys, args);
  if (refusal !== "") return s.error(refusal);
  const taken = startClaim(keys[2], keys[1], "", s.num(args[0]));
  const gate = gateOf(s, taken, LANE_JOBS_MAX);
  claimLane(s, taken, gate, BY_WEIGHT);
  return laneJobs(taken);
}
