/**
 * Gives a message to the wait that has chosen it, unless it cannot be decoded.
 *
 * Plain text in a queue that requires encryption is skipped, because its sender is at fault and a good message may be
 * behind it. Any other error ends the run: a worker that has the missing key must still get the messages in order.
 * Either message stays in the mailbox until an operator discards it. A replay needs no record of what was skipped,
 * because the wait stores the message that it took.
 */

import { isEchoMQError } from "../../../protocol/errors.ts";
import { quote } from "../../../protocol/quote.ts";
import { lacksRequiredLayer } from "../../payload/payload-codec.ts";
import { type Message, takeChanges } from "../journal/journal.ts";
import type { StepEntry } from "../journal/step-entry.ts";
import { storedError, withFailure } from "../journal/step-errors.ts";
import type { RunBase } from "./run-base.ts";
import { unencryptedMessage } from "./skipped-messages.ts";
import type { StepTasks } from "./step-tasks.ts";
import type { EndedWait } from "./waiting-steps.ts";

const DECODING_CODES = ["invalid_payload", "unknown_codec", "unknown_key", "decryption_failed", "payload_too_large"];

type Parts = RunBase & { readonly tasks: StepTasks };

/** Records the outcome of a wait, or lets it wait on. */
export async function takeMessage(parts: Parts, wait: EndedWait, message: Message): Promise<void> {
  let outcome: StepEntry;
  try {
    outcome = await parts.tasks.readable(wait);
  } catch (error) {
    if (!isEchoMQError(error) || !DECODING_CODES.includes(error.code)) throw error;
    return await (lacksRequiredLayer(error) ? skip(parts, wait, message) : stopAt(parts, wait, { message, error }));
  }
  await parts.tasks.record(wait.call, outcome, ...takeChanges(message));
}

async function skip(parts: Parts, wait: EndedWait, message: Message): Promise<void> {
  const { waiting, tasks, host } = parts;
  // Another wait for this name may be the one that the operator has named.
  const isDiscarded = [wait.call, ...waiting.calls].some(({ entry }) => discards(entry, message));
  waiting.putBack(wait.call, isDiscarded ? undefined : message);
  if (isDiscarded) return await tasks.save(takeChanges(message));
  const error = unencryptedMessage(message);
  if (!(await noteFirstFailure(parts, wait, error))) return;
  host.reports.noteFailure({ error, attempt: 1, willRetry: true, step: wait.call.name, isUndo: false });
  host.reports.warn("unencrypted_message", `has skipped a message at step ${quote(wait.call.name)}. ${error.message}.`);
}

/** One request discards one such message. On a worker that lacks a new key, the good ones behind it would go too. */
async function stopAt(
  parts: Parts,
  wait: EndedWait,
  { message, error }: { message: Message; error: Error },
): Promise<void> {
  const { call } = wait;
  if (call.entry.kind !== "wait" || !discards(call.entry, message)) {
    await noteFirstFailure(parts, wait, error);
    throw error;
  }
  parts.waiting.putBack(call, undefined);
  await parts.tasks.record(call, { ...call.entry, discardsUpTo: undefined }, ...takeChanges(message));
}

function discards({ discardsUpTo = 0, for: names }: StepEntry, { name, number }: Message): boolean {
  return number <= discardsUpTo && names?.includes(name) === true;
}

/** Stores the error for `getSteps` and `completeStep`, unless the wait has one. Returns whether it did. */
async function noteFirstFailure({ tasks, waiting }: Parts, { call }: EndedWait, error: Error): Promise<boolean> {
  if (call.entry.kind !== "wait" || call.entry.failures !== undefined) return false;
  const at = Math.floor(waiting.now);
  await tasks.record(call, withFailure(call.entry, { startedAt: at, finishedAt: at, error: storedError(error) }));
  return true;
}
