/**
 * `GCLAIM`: claims one job from the next lane. The pause check is atomic with the claim.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkGclaim } from "../check/lane/gclaim.generated.ts";
import { claimLane } from "../logic/lane/lane-claim.ts";
import { GCLAIM_ARG, GCLAIM_KEY } from "../positions.generated.ts";
import type { Server, TransitionReply } from "../server.ts";

/** Keys: ring, active, base. Arguments: lease_ms. Returns id, payload, attempts, group, or an empty list. */
export function gclaim(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkGclaim(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const jobs = claimLane(s, keys[GCLAIM_KEY.base], s.num(args[GCLAIM_ARG.leaseMs]), 1);
  return jobs.length > 0 ? jobs[0] : [];
}
