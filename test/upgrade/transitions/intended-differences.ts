/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../src/core/engine/engine.ts";
import type { Operation } from "../../../src/storage/valkey/call/pending-call.ts";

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
}

/** Whether a waiting queue's entry reserves more than one unit for each offer. */
function hasSpareUnits(entry: Reply | undefined): boolean {
  const words = typeof entry === "string" ? entry.split(" ") : [];
  return Number(words[8]) > Number(words[5]);
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // One entry per changed rule, named by a sentence that states it.
  "A lane's jobs can be listed at once": ({ command }) => command === "LANEJOBS",
  "A message can have a receipt": ({ command, args }) => command === "SSEND" && args.length > 5,
  "A repeated message is set aside during a retry": ({ command, stored }) =>
    (command === "SSEND" || command === "SSTART") && stored.some(({ changed }) => changed.includes("repeats")),
  "A retried job that SSTART added takes its alias back, or follows the holder": ({ command, stored }) =>
    command === "FEDIT" &&
    stored.some(({ name, current }) => name.startsWith("de:") || ("first_payload" in current && "follows" in current)),
  "Unread messages go to the job that has the alias": ({ command, stored }) =>
    command === "SFINISH" && stored.some(({ released, current }) => "inherited" in released && !("state" in current)),
  "The follower of a removed follower keeps waiting": ({ stored }) =>
    stored.some(
      ({ before, released, current }) => "follows" in before && "follows" in current && !("follows" in released),
    ),
  "A death outside a handler is left to a sweep, which can report it": ({ command, args, stored }) =>
    (command === "SWEEP" && args[8] === "deaths") ||
    (["CANCEL", "OVERDUE", "TURN"].includes(command) &&
      stored.some(({ name, changed, current }) => name === "ttl" && changed.every((id) => id in current))),
  "A count spares failed clean-ups and unreported deaths": ({ outcomes, stored }) =>
    outcomes.length === 0 &&
    stored.some(
      ({ before, released, current }) =>
        before["state"] === "dead" &&
        !("state" in released) &&
        "state" in current &&
        (before["last_error"] === "expired" || ["clean_up", "failed_child", "cancel"].some((field) => field in before)),
    ),
  "Output is not stored behind a gap": ({ command, stored }) =>
    command === "OWRITE" &&
    stored.some(
      ({ name, released, current }) =>
        name.endsWith(":output") && JSON.stringify(current).length < JSON.stringify(released).length,
    ),
  "A job can wait outside a line, or join it after its lane's turn": ({ command, args }) =>
    command === "LINEJOIN" && args.length > 7,
  "A queue asks again soon while its offers may leave units over": ({ command, stored }) =>
    command === "POFFER" &&
    stored.some(({ current, changed }) => changed.every((field) => hasSpareUnits(current[field]))),
  "A step's retry is charged": ({ command }) => command === "SCHARGE",
  "Running steps are recorded": ({ command }) => command === "SNOTE",
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // The order of the jobs of an alias.
  { key: /^job:\w+$/, field: /^successor$/ },
  // What retention spares.
  { key: /^job:\w+$/, field: /^kept$/ },
  { key: /^metrics:failed$/, field: /^spared/ },
  // A limiter's limits, for display.
  { key: /^permits:usage$/, field: /^limits$/ },
];
