/**
 * Hands an attempt to a sandbox or a batch.
 *
 * The job may wait there before its handler starts. That wait counts toward its TTL and not toward its timeout, so the
 * host reports the start.
 */

import type { Clock } from "../../../core/engine/ports.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { ChildAccess } from "../calls/children.ts";
import type { HandlerHost } from "./handler-host.ts";
import type { HandlerTable } from "./handler-table.ts";
import type { HandlerRunnerOptions } from "./runner-options.ts";

/** Whether a job's TTL has ended before its handler began. */
export function hasExpired({ expiry, run }: Attempt, clock: Clock): boolean {
  return expiry !== undefined && !run.hasBegun && expiry.at <= clock.now();
}

/** Returns a handler that runs the attempt in `host`. */
export function hostedHandler(
  host: HandlerHost,
  attempt: Attempt,
  { ports: { clock }, limits, workflows, contextParts, isOutdated, onActive, onLateStart }: HandlerRunnerOptions,
): Pick<HandlerTable, "run"> {
  const { claimed, expiry, run } = attempt;
  // A host rejects a waiting job with the reason for its abort, and `closing` requeues it.
  const abort = () => run.stop(new EchoMQError("closing", "The job expired before its handler started"));
  if (expiry !== undefined) run.setLimit("expiry", clock.after(expiry.at - clock.now(), abort));
  const abortIfExpired = () => {
    const isExpired = hasExpired(attempt, clock) || isOutdated(attempt);
    if (isExpired) abort();
    return isExpired;
  };
  const startTimeout = () => {
    // A job that was cancelled before its start is already in its grace period.
    if (attempt.phase === "running" && run.limit === undefined) limits.startTimeout(attempt, run.timeoutMs);
  };
  let ownChildren: ChildAccess | undefined;
  const children = () => {
    ownChildren ??= contextParts.childrenOf(attempt);
    return ownChildren;
  };
  return {
    run: (job, context) =>
      host.run({
        job,
        context,
        claimed,
        children,
        output: () => contextParts.outputOf(attempt),
        stepHost: () => workflows.hostOf(attempt),
        limiterHost: () => contextParts.limiterHostOf(attempt),
        isCleaningUp: () => attempt.workflow?.cancelReason !== undefined && run.stopReason === undefined,
        onBegin: () => run.begin(),
        reportStart() {
          onLateStart(attempt);
          onActive(job);
        },
        startTimeout: run.timeoutMs > 0 ? startTimeout : undefined,
        abortIfExpired,
      }),
  };
}
