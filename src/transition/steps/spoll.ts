/**
 * `SPOLL`: reads what can end a job's waits: the time, new messages, child outcomes and a cancellation.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { checkSpoll } from "../check/steps/spoll.generated.ts";
import { counterIn, MESSAGES_MAX } from "../logic/steps/journal.ts";
import type { Server, TransitionReply } from "../server.ts";
import { processedKey, stepsKey, unsuccessfulKey } from "../store/keys.ts";

/** Positions in the job's fields. */
const STATE = 0;
const CANCEL = 1;
const STEPS = 2;

/** Positions in the journal's counters. */
const VERSION = 0;
const SENT = 1;

/** Returns the field and value of each buffered message after number `seen`. */
function messagesAfter(s: Server, row: Bytes, seen: number, sent: number): Bytes[] {
  const messages: Bytes[] = [];
  for (let number = Math.max(seen, sent - MESSAGES_MAX); number < sent; number += 1) {
    const field = `m:${s.text(number + 1)}`;
    const message = s.call("HGET", stepsKey(row), field);
    if (message !== false) {
      messages[messages.length] = field;
      messages[messages.length] = message;
    }
  }
  return messages;
}

/** Returns the ID, `done` or `failed`, and the result or error of each finished child in the arguments. */
function childOutcomes(s: Server, row: Bytes, args: Bytes[]): Bytes[] {
  const outcomes: Bytes[] = [];
  const stop = args.length;
  for (let i = 2; i < stop; i += 1) {
    const result = s.call("HGET", processedKey(row), args[i]);
    const value = result === false ? s.call("HGET", unsuccessfulKey(row), args[i]) : result;
    if (value !== false) {
      outcomes[outcomes.length] = args[i];
      outcomes[outcomes.length] = result === false ? "failed" : "done";
      outcomes[outcomes.length] = value;
    }
  }
  return outcomes;
}

/**
 * Keys: row, base. Arguments: id, seen, child IDs. Returns the time, reason, version, messages and outcomes, or -1 when
 * gone.
 */
export function spoll(s: Server, keys: Bytes[], args: Bytes[]): TransitionReply {
  const rejection = checkSpoll(s, keys, args);
  if (rejection !== "") return s.error(rejection);
  const row = keys[0];
  const fields = s.call("HMGET", row, "state", "cancel", "steps");
  if (fields[STATE] === false) return -1;
  const counters: (Bytes | false)[] =
    fields[STEPS] === false ? [false, false] : s.call("HMGET", stepsKey(row), "version", "sent");
  const messages = messagesAfter(s, row, s.num(args[1]), counterIn(s, counters[SENT]));
  return [s.now(), fields[CANCEL], counterIn(s, counters[VERSION]), messages, childOutcomes(s, row, args)];
}
