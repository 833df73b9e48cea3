/** Warns about a timestamp in a job option that takes a duration, such as `deadline: Date.now() + 5000`. */

import type { Logger } from "../../core/engine/ports.ts";
import { type Duration, lacksUnit } from "../../core/support/duration.ts";

const LIMITS = ["deadline", "expireIn", "ttl", "timeout", "delay"] as const;

/** As a duration, this is over 31 years. As a timestamp, it is in 2001. */
const TIMESTAMP_MS_MIN = 1e12;

/** The loggers that have received the warning. */
const warned = new WeakSet<Logger>();

/** Warns, once per logger, if a validated time limit looks like a timestamp. Released programs may pass one. */
export function warnOfTimestamp(
  options: { readonly [Name in (typeof LIMITS)[number]]?: Duration | Date | undefined },
  logger: Logger | undefined,
): void {
  for (const option of LIMITS) {
    const value = options[option];
    if (!lacksUnit(value) || Number(value) < TIMESTAMP_MS_MIN || logger === undefined || warned.has(logger)) continue;
    warned.add(logger);
    logger.warn(
      `${option} is ${String(value)}, which looks like a timestamp. It is a duration, so it ends in over 30 years. Write "5s", or subtract Date.now().`,
      { option, value },
    );
  }
}

/** The same for a sleep, `timeout` or `deadline` of a step, for which a job is suspended for `ms`. */
export function warnOfDistantStep(id: string, ms: number, logger: Logger): void {
  if (ms < TIMESTAMP_MS_MIN || warned.has(logger)) return;
  warned.add(logger);
  logger.warn(`A step of job ${id} waits for over 30 years. A number is a duration: pass a timestamp as a Date.`, {
    id,
  });
}
