/** Warns about options of BullMQ 5 and Bull that BullMQ 6 accepts without any effect. */

import type { QueueStore } from "./queue-store.ts";
import type { Warnings } from "./warnings.ts";

/** Each option, with what to do instead. */
const IGNORED = {
  job: [
    ["repeat", "call upsertJobScheduler(); this job runs only once"],
    ["timeout", "enforce the time limit in the processor"],
  ],
  scheduler: [
    ["utc", 'set tz: "UTC"; without tz, the pattern follows the time zone of the host'],
    ["nthDayOfWeek", "write it in the pattern, such as 1#2 for the second Monday"],
  ],
} as const;

interface Given {
  readonly kind: keyof typeof IGNORED;
  readonly options: object | undefined;
}

export function warnOfIgnored(warnings: Warnings, store: QueueStore, { kind, options }: Given): void {
  for (const [name, action] of IGNORED[kind]) {
    if (!(options as Record<string, unknown> | undefined)?.[name]) continue;
    warnings.warn(store, {
      code: "bullmq_option_ignored",
      message: `BullMQ 6 ignores the ${kind} option ${name}`,
      action,
    });
  }
}
