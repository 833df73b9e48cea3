/** Warns when a job ends with messages that no wait has taken. Their senders were told `sent`. */

import type { Engine } from "../../../core/engine/engine.ts";
import type { ThrottledLog } from "../../../core/support/throttled-log.ts";
import { StepCommands } from "../../steps/journal/step-commands.ts";
import type { Attempt } from "../attempt/attempt.ts";
import { hasSpentAll } from "../attempt/verdict.ts";

/** Call it before the settlement is sent, which may delete the messages. It does not delay that. */
export function warnOfUnread(engine: Engine, queueName: string, attempt: Attempt, log: ThrottledLog): void {
  const { id, op } = attempt;
  const isLast =
    op === "complete" || op === "completeWithResult" || op === "kill" || (op === "fail" && hasSpentAll(attempt));
  if (!isLast) return;
  const warn = (count: number): void => {
    if (count > 0) log.warn("unread-messages", `job ${id} ended with ${count} unread message(s).`, { id, count });
  };
  // The worker reports an outage through its own calls.
  new StepCommands(engine, { id, queueName }).countUnread().then(warn, () => {});
}
