/** Computes how long a failed job or step waits before its retry. */

import type { Ports } from "../../../core/engine/ports.ts";
import { MS_MAX } from "../../../core/support/defaults.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { BACKOFF_MS_DEFAULT } from "../../../protocol/shared-values.ts";
import { backoffDelayMs } from "../../retry/backoff.ts";
import type { Attempt } from "../attempt/attempt.ts";
import type { WorkerSettings } from "../settings/worker-settings.ts";

/** Timeout for a backoff function, after which the default delay of one second applies. */
export const BACKOFF_RESULT_MS_MAX = 5000;

/**
 * The retry delay from the job's backoff, or else the worker's.
 *
 * If a backoff function throws or returns an invalid delay, that is logged and one second is used instead.
 */
export function retryDelayMs(
  { id, run }: Attempt,
  { failureNumber, error }: { readonly failureNumber: number; readonly error: unknown },
  { settings, ports }: { readonly settings: WorkerSettings; readonly ports: Ports },
): number | Promise<number> {
  const backoff = run.overrides.backoff ?? settings.backoff;
  if (typeof backoff !== "function") return backoffDelayMs(backoff, failureNumber, () => ports.random());
  const onBadDelay = (fault: unknown) =>
    settings.logger.error(`job ${id}: its backoff function failed`, { error: fault });
  const fallback = (fault: unknown) => {
    onBadDelay(fault);
    return BACKOFF_MS_DEFAULT;
  };
  try {
    const reply = backoff(failureNumber, error, run.job);
    if (typeof reply === "number") return checkedDelay(reply, onBadDelay);
    return Promise.resolve(reply).then((ms) => checkedDelay(ms, onBadDelay), fallback);
  } catch (fault) {
    return fallback(fault);
  }
}

/** Rounds fractions up and replaces invalid values with the default. */
function checkedDelay(ms: unknown, onBadDelay: (error: unknown) => void): number {
  if (typeof ms === "number" && ms >= 0 && ms <= MS_MAX) return Math.ceil(ms);
  onBadDelay(new EchoMQError("invalid_option", `The backoff function must return a delay in ms, not ${quote(ms)}`));
  return BACKOFF_MS_DEFAULT;
}
