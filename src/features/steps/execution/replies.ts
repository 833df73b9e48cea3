/**
 * The worker's side of `step.reply`.
 *
 * It is a `run` step whose function returns the reply, so the value is encoded like any result. The journal does not
 * keep that value. It goes to the ask's receipt instead, in the same fenced write that completes the step.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { EchoMQError } from "../../../protocol/errors.ts";
import { RESULT_BYTES_MAX } from "../../../protocol/shared-values.ts";
import type { Change } from "../journal/journal.ts";
import { PREFIX } from "../journal/journal-fields.ts";
import type { StepEntry } from "../journal/step-entry.ts";

/** The messages that the waits of one run have returned. A number means nothing in another job. */
export class Replies {
  readonly #numbers = new WeakMap<object, number | undefined>();

  /** Returns the object that the handler gets for a completed wait. */
  receive({ message: name, messageNumber }: StepEntry, data: unknown): object {
    const message = { name, data };
    this.#numbers.set(message, messageNumber);
    return message;
  }

  /** @throws EchoMQError `invalid_option` unless a wait of this run has returned the message. */
  assertReceived(message: object): void {
    if (this.#numbers.has(message)) return;
    const advice = "A copy will not do, so reply before step.restart";
    throw new EchoMQError("invalid_option", `step.reply takes the message that step.wait has returned. ${advice}`);
  }

  /** Returns the change that stores a reply. A wait from before 0.5.0 has no number, and its message was no ask. */
  changesFor(message: object, { result }: StepEntry): Change[] {
    const number = this.#numbers.get(message);
    return number === undefined ? [] : [[`${PREFIX.reply}${number}`, outcomeOf(result)]];
  }
}

function outcomeOf(reply: Bytes | undefined): Bytes {
  if (reply === undefined) return "c";
  return reply.length > RESULT_BYTES_MAX ? "l" : `r${reply}`;
}
