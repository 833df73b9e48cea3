/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../../src/core/engine/engine.ts";
import type { Operation } from "../../../../src/storage/valkey/call/pending-call.ts";

type Entries = Readonly<Record<string, Reply>>;

/** A key that differs after a call, with its fields or members. A missing key has none. */
export interface KeyDifference {
  /** The part after `emq:{queue}:`. */
  readonly name: string;
  readonly before: Entries;
  readonly released: Entries;
  readonly current: Entries;
  /** The fields or members that differ. */
  readonly changed: readonly string[];
}

export interface Difference extends Operation {
  /** Which of `reply`, `messages` and `atMaxmemory` differ. */
  readonly outcomes: readonly string[];
  readonly stored: readonly KeyDifference[];
  /** The worker registry after the call, if any key differs. */
  readonly workers: Entries;
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // One entry per changed rule, named by a sentence that states it.
  "A rate limit is not charged for a job whose name its worker has not registered": ({ args, stored, workers }) =>
    args.some((worker) => String(workers[worker]).includes('"names":[')) &&
    stored.some(({ name }) => /^(?:rate|g:.*:usage)$/s.test(name)),
  "A cancelled job without a journal dies instead of being delayed or requeued": ({ command, stored }) =>
    command === "TURN" &&
    stored.some(
      ({ before, released, current }) =>
        "cancel" in before &&
        !("steps" in before) &&
        released["state"] !== "dead" &&
        released["deferred"] !== before["deferred"] &&
        (current["state"] ?? "dead") === "dead",
    ),
  "A message can follow an alias": ({ command, args }) => command === "SSEND" && args.length > 7,
  "A promotion can end only a backoff": ({ command, args }) => command === "RELEASE" && args.length > 2,
  "A completion can keep its job as history": ({ command, args }) => command === "SFINISH" && args.length > 9,
  "A suspension can list its job as retrying": ({ command, args }) => command === "SPARK" && args.length > 6,
  "A new schedule keeps an occurrence that is already due": ({ command, args, stored }) =>
    command === "REPEAT" &&
    args[1] === "amend" &&
    // The released side has moved the occurrence. Nothing else that is stored may differ.
    stored.length === 1 &&
    stored.every(({ name }) => name === "cron" || name === "repeat"),
  // The notification precedes the write, so it is the only difference if `maxmemory` then rejects that write.
  "Workers are notified of such an occurrence": ({ command, args, outcomes, stored }) =>
    command === "REPEAT" && args[1] === "amend" && stored.length === 0 && outcomes.join() === "messages",
  "A dead job can keep a message": ({ command, args }) => command === "SSEND" && args[4] === "keep",
  "A write can reply to an ask, and check the message that it takes": ({ command, args }) =>
    command === "SSAVE" && args.some((field) => /^(?:a:\d+|w:took)$/.test(field)),
  "An ask's receipt follows its message": ({ command, stored }) =>
    ["SSEND", "SSAVE"].includes(command) && stored.length > 0 && stored.every(({ name }) => name.startsWith("de:%ak:")),
  "A message can be passive": ({ command, args }) => command === "SSEND" && args[4]?.endsWith("_passive") === true,
  "A job can have tags": ({ command, args }) => command === "ADMIT" && args[0]?.endsWith("y") === true,
  "A job that misses its deadline keeps its last error as the cause": ({ stored }) =>
    stored.some(({ current }) => String(current["last_error"]).startsWith("deadline exceeded\ncaused by ")),
  "A job's history abbreviates a long error that `last_error` holds": ({ outcomes, stored }) =>
    outcomes.length === 0 &&
    stored.every(({ changed, current }) =>
      changed.every((field) => field.startsWith("history:") && /,"bytes":\d+}$/.test(String(current[field]))),
    ),
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // One entry per kind of data, below a comment that names it.
  // The retry index.
  { key: /^gindex:retries$/, field: /^/ },
];
