/** Collects the jobs that a bulk retry skips, and says why. */

import type { RetrySkip, RetrySkipReason } from "../../features/recovery/retry/retry-skips.ts";
import { jobCount, shellWord } from "../terminal/printable.ts";

/** Jobs that are named for each reason. */
const LISTED_MAX = 5;

const REASONS: Readonly<Record<RetrySkipReason, readonly [text: string, flag: string]>> = {
  cancelled: ["the job was cancelled", ""],
  clean_up_failed: ["the workflow's clean-up failed", " --clean-up"],
  mailbox_full: ["the messages to redeliver do not fit", " --messages discard"],
  out_of_order: ["the workflow's messages could be handled out of order", ""],
  rejected: [
    "the workflow was ended on purpose and undone; one that blocks on errors is over, and needs --from-step",
    "",
  ],
  rolled_back: ["the workflow may have rolled back its work", ""],
};

/** The skips of one command. */
export class SkipReport {
  readonly #byReason = new Map<RetrySkipReason, { count: number; examples: RetrySkip[] }>();

  readonly onSkip = (skip: RetrySkip): void => {
    const group = this.#byReason.get(skip.reason) ?? { count: 0, examples: [] };
    this.#byReason.set(skip.reason, group);
    if (++group.count <= LISTED_MAX) group.examples.push(skip);
  };

  /** The field `skipped`, if any job was. */
  json(): object {
    return this.#byReason.size === 0 ? {} : { skipped: Object.fromEntries(this.#byReason) };
  }

  /** Whole lines, or nothing. */
  text(queue: string): string {
    const lines = [...this.#byReason].flatMap(([reason, { count, examples }]) => [
      `skipped ${jobCount(count)}, because ${REASONS[reason][0]}; check, then retry singly:`,
      ...examples.map(({ id, cause = { id, queueName: queue } }) => {
        const command = `  echomq retry ${shellWord(cause.queueName)} ${cause.id}${REASONS[reason][1]}`;
        return cause.id === id ? command : `${command}  # related to ${id}`;
      }),
      ...(count > examples.length ? [`  and ${count - examples.length} more`] : []),
    ]);
    return lines.map((line) => `${line}\n`).join("");
  }
}
