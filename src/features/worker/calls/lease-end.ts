/** The time limit for an attempt's writes to other jobs. */

import { EchoMQError } from "../../../protocol/errors.ts";
import type { LeaseEnd } from "../../flow/commands/within-lease.ts";
import type { Attempt } from "../attempt/attempt.ts";

/**
 * A run that has suspended its job may still finish its writes, until the lease would have expired. With two parallel
 * calls of `children.run`, one can suspend the job while the other is storing children that the job already waits for.
 */
export function leaseEndOf({ lease }: Attempt): LeaseEnd {
  return () => {
    if (lease.isLost) throw leaseLost();
    return lease.until;
  };
}

/** The error for a call from an attempt that no longer holds its job. */
export function leaseLost(): EchoMQError {
  return new EchoMQError("lease_lost", "This job's lease was lost; another worker may be running it");
}
