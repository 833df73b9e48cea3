/**
 * Parses the `RESULT` reply (spec/job/result.json) and the messages of the `results` channel.
 */

import type { Bytes } from "../../protocol/bytes.ts";
import { reportedCause, reportedError } from "../../transition/store/facts.ts";
import { unexpected } from "./command-reply.ts";
import type { ResultReply } from "./reply/job/result.generated.ts";

/**
 * A job's outcome. `too-large`: completed, but its result exceeded 1 MiB and was not kept. `absent`: neither the job
 * nor an outcome exists; `wasAwaited` if that job existed when a wait for it began. `isRequested`: the job, or a child
 * that it required, was cancelled without a reason.
 */
export type Outcome =
  | { readonly kind: "completed"; readonly result: Bytes | undefined }
  | { readonly kind: "too-large" }
  | { readonly kind: "dead"; readonly error: Bytes; readonly isRequested?: true }
  | { readonly kind: "absent"; readonly wasAwaited?: true };

/** Returns the outcome in a reply of `RESULT` or `OWATCH`, or `undefined` for an unfinished job. */
export function outcomeOf({ state, outcome }: ResultReply): Outcome | undefined {
  return decodeOutcome(outcome) ?? (state === "absent" ? { kind: "absent" } : undefined);
}

/** A message of the `results` channel. Only a completion of a job with counted waiters has more than the ID. */
export interface ResultMessage {
  readonly id: string;
  /** Absent if it must be fetched. */
  readonly outcome?: Outcome | undefined;
  /** How many callers joined the wait. */
  readonly waiters?: number;
  /** The job's `keepResult`. */
  readonly keepMs?: number;
}

/** Parses `<id>` or `<id> <waiters> <keep_ms> <outcome>`. Any client can publish, so nothing throws. */
export function resultMessage(message: Bytes): ResultMessage {
  const match = /^(\S+) (\d+) (\d+) (?=[cr]|$)/.exec(message);
  if (match === null) return { id: message };
  const [head, id = "", waiters, keepMs] = match;
  return { id, outcome: decodeOutcome(message.slice(head.length)), waiters: Number(waiters), keepMs: Number(keepMs) };
}

/** Returns `undefined` for an empty outcome. */
export function decodeOutcome(outcome: Bytes): Outcome | undefined {
  switch (outcome.slice(0, 1)) {
    case "":
      return undefined;
    case "c":
      return { kind: "completed", result: undefined };
    case "r":
      return { kind: "completed", result: outcome.slice(1) };
    case "l":
      return { kind: "too-large" };
    case "k": {
      const dead = { kind: "dead", error: reportedError(outcome.slice(1)) } as const;
      return reportedCause(outcome.slice(1)) === "requested" ? { ...dead, isRequested: true } : dead;
    }
    default:
      throw unexpected(outcome);
  }
}
