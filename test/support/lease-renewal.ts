/** Observes a lease on a real server, so that no test needs a lease that a busy machine could miss. */

import { until } from "./until.ts";

/** Resolves when the expiry of a claimed job's lease has moved, which takes a third of the lease. */
export async function leaseRenewal(readExpiry: () => Promise<unknown>): Promise<void> {
  const claimed = Number(await readExpiry());
  if (!(claimed > 0)) throw new Error("The job has no lease");
  await until(async () => Number(await readExpiry()) > claimed, "the lease was not renewed");
}
