/**
 * Warns about a retention `age` without a unit.
 *
 * A number means milliseconds here and seconds in BullMQ, so a ported `age: 3600` deletes jobs after 3.6 seconds.
 */

import type { Logger } from "../../core/engine/ports.ts";
import { lacksUnit } from "../../core/support/duration.ts";
import type { Retention } from "../command/retention-policy.ts";

const OPTIONS = ["removeOnComplete", "removeOnFail"] as const;

/** The loggers that have received the warning. */
const warned = new WeakSet<Logger>();

/** Logs a warning if validated options have a numeric `age`, at most once per logger. */
export function warnOfBareAge(
  options: { readonly [Name in (typeof OPTIONS)[number]]?: Retention | null | undefined },
  logger: Logger | undefined,
): void {
  for (const option of OPTIONS) {
    const retention = options[option];
    const age = typeof retention === "object" ? retention?.age : undefined;
    if (!lacksUnit(age) || logger === undefined || warned.has(logger)) continue;
    warned.add(logger);
    logger.warn(
      `${option}.age is ${age}, which means ${age} milliseconds (BullMQ uses seconds). ` +
        `Write "${age}s" for seconds, or "${age}ms" to silence this warning.`,
      { option: `${option}.age`, value: age },
    );
  }
}
