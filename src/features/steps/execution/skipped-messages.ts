/**
 * The unencrypted messages that the waits of a run have skipped (take-message.ts).
 *
 * Such a message may be the approval that its wait is waiting for. It therefore *holds* that wait's timeout, and the
 * timers that race against the wait. Once a held timer is due, the wait is *overdue*, and blocks the job.
 */

import { errorText } from "../../../core/support/error-text.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import type { Failing } from "../blocking/exhausted-steps.ts";
import type { Message } from "../journal/journal.ts";
import type { StepCall } from "../state/step-call.ts";

/** What a wait reports of a message that it skips. */
export function unencryptedMessage({ name }: Message): EchoMQError {
  const advice = "Send it again with the queue's codec, or discard it with completeStep";
  return new EchoMQError("invalid_payload", `The message ${quote(name)} is not encrypted. ${advice}`);
}

/** The skipped messages of one run. They are still in the mailbox, so each run skips them again. */
export class SkippedMessages {
  size = 0;
  readonly #waiting: ReadonlySet<StepCall>;
  /** The oldest of each name. */
  readonly #byName = new Map<string, Message>();

  constructor(waiting: ReadonlySet<StepCall>) {
    this.#waiting = waiting;
  }

  add(message: Message): void {
    this.#byName.getOrInsert(message.name, message);
    this.size += 1;
  }

  /** The message that a wait would have taken if it were encrypted. */
  of(call: StepCall): Message | undefined {
    if (call.request.kind !== "wait" || this.size === 0) return undefined;
    const skipped = call.request.names.flatMap((name) => this.#byName.get(name) ?? []);
    return skipped.filter(({ sentAt }) => sentAt <= dueAtOf(call)).sort((a, b) => a.number - b.number)[0];
  }

  isHeld(timer: StepCall): boolean {
    return this.size > 0 && this.#waiting.values().some((wait) => this.#holds(wait, timer));
  }

  /** Describes a wait that is overdue at the server time `now`. */
  overdue(now: number): Failing | undefined {
    for (const call of this.#waiting) {
      const message = this.of(call);
      if (message === undefined || this.#overdueAt(call) > now) continue;
      const error = errorText(unencryptedMessage(message));
      return { subject: `Step ${quote(call.name)}`, error, expected: call.name, part: "step" };
    }
    return undefined;
  }

  /**
   * When a message counts as sent to a wait. One that ends a block takes the skipped message's time. Otherwise a held
   * timer would be due before the wait's branch could run its next step, and win the race.
   */
  timeOf(wait: StepCall, { sentAt }: Message): number {
    const skipped = this.of(wait);
    return skipped !== undefined && sentAt > this.#overdueAt(wait) ? skipped.sentAt : sentAt;
  }

  #overdueAt(wait: StepCall): number {
    const held = this.#waiting.values().filter((timer) => this.#holds(wait, timer));
    return held.reduce((at, timer) => Math.min(at, dueAtOf(timer)), Infinity);
  }

  #holds(wait: StepCall, timer: StepCall): boolean {
    const skipped = this.of(wait);
    if (skipped === undefined || timer === wait) return skipped !== undefined;
    const isTimer = timer.entry.kind === "sleep" || timer.entry.kind === "wait";
    return isTimer && isInOpenRace(wait) && isInOpenRace(timer) && skipped.sentAt <= dueAtOf(timer);
  }
}

function dueAtOf({ entry }: StepCall): number {
  return entry.dueAt ?? Infinity;
}

function isInOpenRace({ scope, outcome }: StepCall): boolean {
  return scope.isInUndecidedRace || outcome.hasRival;
}
