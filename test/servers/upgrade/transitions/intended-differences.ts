/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../../src/core/engine/engine.ts";
import { turnRuns } from "../../../../src/protocol/turn-runs.ts";
import type { Operation } from "../../../../src/storage/valkey/call/pending-call.ts";
import { SSTART_ARG } from "../../../../src/transition/positions.generated.ts";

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
  /** Whether the messages differ at most in their order. */
  readonly hasSameMessages: boolean;
  /** The current transition's. */
  readonly reply: unknown;
  /** The release's data before the call, by key. */
  readonly lastSeen: ReadonlyMap<string, Entries>;
  readonly stored: readonly KeyDifference[];
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // One entry per changed rule, named by a sentence that states it.
  "Jobs with kept results that complete in one run are announced in the order of other such jobs": (call) =>
    call.command === "TURN" &&
    turnRuns(call.args).some(({ op, past }) => op === "t" && call.args[past - 1] !== "0") &&
    call.outcomes.join() === "messages" &&
    call.hasSameMessages &&
    call.stored.every(({ name }) => name === "stream:events"),
  "A workflow that a child or a message resumes keeps its place": ({ stored, outcomes }) =>
    outcomes.length === 0 &&
    stored.every(({ name }) => /(?:^|:)pending$|^gindex:ages$/.test(name)) &&
    stored.some(({ changed, before, released, current }) =>
      changed.some((id) => !(id in before) && Number.isInteger(Number(current[id])) && Number(released[id]) % 1 > 0),
    ),
  "A cancellation can leave a lasting mark": ({ command, args }) =>
    command === "CANCEL" && args.some((word) => word === "withdraw" || word === "fail_withdraw"),
  "A retry can redeliver messages, and check a parent for that mark": ({ command, args }) =>
    command === "FEDIT" && args.some((word) => ["redeliver", "bulk_wait", "bulk_run"].includes(word)),
  "A parent can abandon its children": ({ command, args }) => command === "FEDIT" && args.includes("abandon"),
  "A cancelled workflow takes the repeat of a discarded message for a duplicate": ({
    command,
    args,
    lastSeen,
    outcomes,
    reply,
  }) =>
    command === "SSTART" &&
    outcomes.includes("reply") &&
    reply === "duplicate" &&
    [...lastSeen].some(
      ([key, entries]) =>
        key.endsWith(":sent") &&
        Number(entries[args[SSTART_ARG.key] ?? ""]) === 0 &&
        "cancel" in (lastSeen.get(key.slice(0, -":sent".length)) ?? {}),
    ),
  "A job can be resumed without a count of calls": ({ command, args }) => command === "SRESUME" && args.length === 2,
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // One entry per kind of data, below a comment that names it.
  // The cancellations that a retry overrides.
  { key: /:steps$/, field: /^overrides$/ },
  // The index of cancelled jobs.
  { key: /^gindex:cancelled$/, field: /^/ },
];
