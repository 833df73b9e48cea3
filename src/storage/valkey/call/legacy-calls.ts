/**
 * Rewrites calls for an `echomq serve` of an earlier release, which has no Lua and only runs its own transitions.
 *
 * A command that gains an argument or a key needs one entry in the table of the latest release, and its caller must
 * accept the old reply. A new command needs no entry, unless a released one can replace it: the server does not know
 * it, and the call rejects with `unsupported`.
 */

import type { OutdatedRelease } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import {
  withFullRetention,
  withoutDeadlines,
  withoutJournal,
  withoutLaneRuns,
  withoutReservations,
} from "../../../protocol/turn-runs.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";
import type { Operation } from "./pending-call.ts";

/**
 * Returns the arguments in their released form, or the parts of the operation to replace, or `undefined` if the call
 * uses a feature that must not be dropped.
 */
type Downgrade = (args: readonly Bytes[], keys: readonly Bytes[]) => readonly Bytes[] | Partial<Operation> | undefined;

/** Drops the arguments after the first `count`. */
function dropAfter(count: number): Downgrade {
  return (args) => (args.length > count ? args.slice(0, count) : args);
}

/** Rejects a call with more than `count` arguments. */
function rejectAfter(count: number): Downgrade {
  return (args) => (args.length > count ? undefined : args);
}

/** Drops the group `new`, which asks the server to report a collision of generated IDs. */
const withoutNewGroup: Downgrade = (args) =>
  args.at(-5) === "new" && args.slice(-3).join("") === "" ? args.slice(0, -5) : args;

/** Drops the request for a receipt from the group `new`. */
const withoutChildReceipt: Downgrade = (args) =>
  args.at(-5) === "new" && args.at(-1) === `%rq:${args[4]}:d` ? [...args.slice(0, -3), "", "", ""] : args;

/** Rejects runs with the letter `f` (LIFO). */
const unlessLifo: Downgrade = (args) => {
  for (let at = 0; at < args.length; ) {
    const shape = args[at] ?? "";
    if (shape.includes("f")) return undefined;
    at += 2 + Math.max(0, Number(args[at + 1])) * (2 + shape.length);
  }
  return args;
};

/** Drops the letters `r` (a waiting caller), `q` and `u` (a receipt), which are the last of a shape. */
const withoutWaitsOrReceipts = (args: readonly Bytes[]): Bytes[] => {
  const plain: Bytes[] = [];
  for (let at = 0; at < args.length; ) {
    const shape = args[at] ?? "";
    const kept = shape.replace(/r?(?:qu)?$/, "");
    const past = Math.min(at + 2 + Math.max(0, Number(args[at + 1])) * (2 + shape.length), args.length);
    plain.push(kept, args[at + 1] ?? "");
    for (at += 2; at < past; at += 2 + shape.length) plain.push(...args.slice(at, at + 2 + kept.length));
  }
  return plain;
};

/** For each release, how to turn the calls of the next release into its own. */
export const DOWNGRADES: Record<OutdatedRelease, Partial<Record<Verb, Downgrade>>> = {
  "0.3.0": {
    // One line per command, in alphabetical order.
  },
  "0.2.0": {
    ADMIT: (args, keys) => ({ keys: keys.slice(0, 2), args: withoutWaitsOrReceipts(args) }),
    CANCEL: dropAfter(2),
    CHILD: withoutChildReceipt,
    CLEAN: (args) => (args.at(-1) === "fail" ? args.slice(0, -1) : args),
    DRAIN: dropAfter(2),
    EXPECT: (args) => (args.length % 5 === 3 ? args.slice(0, -1) : args),
    GDRAIN: dropAfter(2),
    GINDEX: rejectAfter(0),
    GLIMIT: rejectAfter(2),
    GORDER: dropAfter(2),
    GPAUSE: (_, keys) => ({ keys: keys.slice(0, 2) }),
    GRATE: rejectAfter(5),
    OBLITERATE: dropAfter(2),
    PARK: dropAfter(6),
    RELEASE: dropAfter(1),
    RESCHEDULE: dropAfter(3),
    REPEAT: (args) => (args[1] === "amend" ? args.with(1, "replace") : args),
    RESULT: dropAfter(2),
    SWEEP: dropAfter(6),
    TURN: (args) => withFullRetention(withoutJournal(withoutLaneRuns(withoutDeadlines(args)))),
  },
  "0.1.0": {
    ADMIT: unlessLifo,
    CHILD: withoutNewGroup,
    HOLD: withoutNewGroup,
    PRIORITY: (args) => (args[2] === "lifo" ? undefined : args),
    REPROCESS: rejectAfter(1),
    SWEEP: dropAfter(5),
    TURN: withoutReservations,
  },
};

/** The releases in {@link DOWNGRADES}, newest first. */
const RELEASES = Object.keys(DOWNGRADES) as OutdatedRelease[];

/** Releases by their reply to `EMQ.REVISION`. Release 0.1.0 does not know that command. */
export const RELEASE_OF_REVISION: ReadonlyMap<unknown, OutdatedRelease> = new Map([
  ["9ea59f2bf9b0d632", "0.2.0"],
  ["062a20470df3ae48", "0.3.0"],
]);

/** Returns the operation as `release` accepts it, or `undefined` if it has no such form. */
export function downgrade(operation: Operation, release: OutdatedRelease): Operation | undefined {
  let current = operation;
  for (const step of RELEASES.slice(0, RELEASES.indexOf(release) + 1)) {
    const rewrite = DOWNGRADES[step][current.command];
    if (rewrite === undefined) continue;
    const change = rewrite(current.args, current.keys);
    if (change === undefined) return undefined;
    if (change !== current.args) current = { ...current, ...("length" in change ? { args: change } : change) };
  }
  return current;
}
