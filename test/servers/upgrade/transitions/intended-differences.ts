/**
 * Every way in which the current transitions are meant to differ from those of the latest release. Keep each entry as
 * narrow as the change, and empty the list at each release.
 *
 * After such a call, the comparison copies the release's data to the current side and goes on.
 */

import type { Reply } from "../../../../src/core/engine/engine.ts";
import { turnRuns } from "../../../../src/protocol/turn-runs.ts";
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
  /** Whether the messages differ at most in their order. */
  readonly hasSameMessages: boolean;
  /** The current transition's. */
  readonly reply: unknown;
  /** The release's data before the call, by key. */
  readonly lastSeen: ReadonlyMap<string, Entries>;
  readonly stored: readonly KeyDifference[];
}

function dropsTags({ name, changed, current }: KeyDifference): boolean {
  return name === "gindex:tags" && changed.every((entry) => !(entry in current));
}

/** Whether an unfinished job with a mark of cancellation has this name. */
function isCancelledHolder({ lastSeen }: Difference, name: string): boolean {
  return [...lastSeen.values()].some(
    (job) =>
      name !== "" &&
      (job["dedup"] === name || job["alias"] === name) &&
      ("cancel" in job || "withdrawn" in job) &&
      !["dead", "completed"].includes(String(job["state"])),
  );
}

/** A call may differ in any way if one of these accepts it. */
export const CHANGED_RULES: Readonly<Record<string, (difference: Difference) => boolean>> = {
  // One entry per changed rule, named by a sentence that states it.
  "A worker can prefetch from lanes": ({ command, args }) => command === "TURN" && args.at(-3) === "y",
  "A lane's drain can mark its prefetched jobs": ({ command, args }) => command === "GDRAIN" && args.length === 4,
  "A drain marks a reserved job in a lane differently, and only if it is for lanes": ({ command, outcomes, stored }) =>
    command === "DRAIN" &&
    outcomes.every((outcome) => outcome === "atMaxmemory") &&
    stored.length > 0 &&
    stored.every(({ before, changed }) => "group" in before && changed.join() === "drained"),
  "An undo ignores the released drain mark on a job in a lane": ({ command, args, lastSeen }) =>
    command === "TURN" &&
    args.includes("u") &&
    [...lastSeen].some(([key, job]) => "group" in job && "drained" in job && args.some((id) => key.endsWith(`:${id}`))),
  "An undo gives back the turn that its claim has used in the round-robin": ({ command, args, lastSeen }) => {
    if (command !== "TURN" || !turnRuns(args).some(({ op }) => op === "u")) return false;
    const hasRing = [...lastSeen.keys()].some((key) => key.endsWith(":ring"));
    return [...lastSeen].some(
      ([key, job]) => "reserved" in job && (hasRing || "group" in job) && args.some((id) => key.endsWith(`:${id}`)),
    );
  },
  "A completion that deletes a job drops its tags from the index": ({ command, outcomes, stored }) =>
    ["TURN", "COMPLETE", "SFINISH", "CYCLE"].includes(command) && outcomes.length === 0 && stored.every(dropsTags),
  "Awaited jobs complete together with the others of their run, which changes the order of messages": (call) =>
    call.command === "TURN" &&
    call.args.some((id) => [...call.lastSeen].some(([key, job]) => key.endsWith(`:job:${id}`) && "waiters" in job)) &&
    call.outcomes.every((outcome) => outcome === "messages") &&
    call.hasSameMessages &&
    call.stored.every((key) => key.name === "stream:events" || dropsTags(key)),
  "A schema mismatch uses no attempt": ({ command, args }) =>
    command === "TURN" && turnRuns(args).some(({ op }) => op === "m"),
  "A cancelled job gives its names to a new job": (call) =>
    ["ADMIT", "SSTART", "RELAY"].includes(call.command) && call.args.some((name) => isCancelledHolder(call, name)),
};

/** Keys, or their fields, that only the current transitions write. Everything else about the call must be equal. */
export const NEW_DATA: readonly { readonly key: RegExp; readonly field: RegExp }[] = [
  // One entry per kind of data, below a comment that names it.
  // The history index has no expiry.
  { key: /^gindex:history$/, field: /^\(expiry\)$/ },
];
