/** Decides when a job that has a slot must wait for a check of its deadline or its cancellation before it starts. */

import type { Clock } from "../../../core/engine/ports.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { LeaseKeeper } from "../lease/lease-keeper.ts";
import type { StallWatch } from "../lease/stall-watch.ts";
import type { DeadlineKeeper } from "../upkeep/deadline-keeper.ts";
import type { HandlerRunner } from "./handler-runner.ts";

/** Returns the function that starts a worker's attempts. Most need no check, and start at once. */
export function attemptStarter(
  runner: HandlerRunner,
  { leases, deadlines }: { readonly leases: LeaseKeeper; readonly deadlines: DeadlineKeeper },
  { isShared }: { readonly isShared: boolean },
): (attempt: Attempt) => void {
  /** The runner fails a cancelled attempt without calling its handler. */
  async function startUnlessCancelled(attempt: Attempt): Promise<void> {
    await leases.checkCancelled(attempt.id);
    if (attempt.phase === "running") runner.start(attempt);
  }
  function start(attempt: Attempt, mayBeOverdue: boolean): void {
    // In shared mode, protocol 3 clients retry cancelled jobs.
    const isRetried = isShared && attempt.claimed.token > 1;
    if (isRetried || leases.mayHaveMissedCancel(attempt) || mayBeOverdue) void startUnlessCancelled(attempt);
    else runner.start(attempt);
  }
  return (attempt) => {
    if (attempt.hasDeadline || deadlines.isChecking) deadlines.startInTurn(attempt, start);
    else start(attempt, false);
  };
}

/**
 * A job can wait for its codec, a batch or a sandbox after those checks. If the process has stalled meanwhile, another
 * worker may have run the job, or its deadline may have passed.
 */
export function isClaimOutdated(
  attempt: Attempt,
  { stalls, deadlines }: { readonly stalls: StallWatch; readonly deadlines: DeadlineKeeper },
  clock: Clock,
): boolean {
  return (attempt.lease.until <= clock.now() || deadlines.hasOutdatedCheck(attempt)) && stalls.hasJustStalled;
}
