/**
 * Rewrites calls for the `echomq serve` of the latest release, which has no Lua and only runs its own transitions.
 *
 * A command that gains an argument or a key needs an entry in {@link DOWNGRADES}, and its caller must accept the old
 * reply. A new command needs no entry, unless a released one can replace it: the server does not know it, and the call
 * rejects with `unsupported`.
 */

import type { OutdatedRelease } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";
import { widthOf } from "../../../transition/logic/finish/settlement-syntax.ts";
import type { Operation } from "./pending-call.ts";

/** The latest release, and its reply to `EMQ.REVISION`. */
export const RELEASED: { readonly version: OutdatedRelease; readonly revision: string } = {
  version: "0.3.0",
  revision: "062a20470df3ae48",
};

/** The revisions of the releases before it, whose servers are refused. Release 0.1.0 does not know `EMQ.REVISION`. */
export const UNSUPPORTED_REVISIONS: readonly unknown[] = ["9ea59f2bf9b0d632"];

/**
 * Returns the arguments in their released form, or the parts of the operation to replace, or `undefined` if the call
 * uses a feature that must not be dropped.
 */
type Downgrade = (args: readonly Bytes[], keys: readonly Bytes[]) => readonly Bytes[] | Partial<Operation> | undefined;

/** How to turn each changed command into its released form. */
export const DOWNGRADES: Partial<Record<Verb, Downgrade>> = {
  // One line per command, in alphabetical order.
  CANCEL: (args) => (args.length > 3 ? undefined : args),
  CLEAN: (args) => withoutSparing(args, args.length - 1),
  DRAIN: (args) => withoutSparing(args, 2),
  FADD: (args) => (args[0] === "call" ? args.with(0, "child") : args),
  GDRAIN: (args) => withoutSparing(args, 2),
  PARK: (args) => args.slice(0, 7),
  PTAKE: asAcquire,
  SREWIND: (args) => (args.length > 3 ? undefined : args),
  SSAVE: withoutNewChanges,
  SSEND: (args) => args.slice(0, 4),
  SWEEP: (args) => args.slice(0, 7),
  TURN: withoutNewRuns,
};

/** The released commands keep only the workflows that are suspended in the schedule. */
function withoutSparing(args: readonly Bytes[], at: number): readonly Bytes[] {
  return args[at] === "spare" ? args.with(at, "fail") : args;
}

/** The released limiter has no lines and no costs. It gives each refused job its own delay. */
function asAcquire(args: readonly Bytes[], keys: readonly Bytes[]): Partial<Operation> | undefined {
  const [permit = "", , , , , cost, concurrency = "", leaseMs = "", waitMs, , ...rates] = args;
  const wait = String(Math.min(Number(waitMs), 60_000));
  return cost === "1"
    ? { command: "ACQUIRE", keys: keys.slice(0, 4), args: [permit, "", concurrency, leaseMs, wait, ...rates] }
    : undefined;
}

/** The position of the first change in the arguments of `SSAVE`. */
const CHANGES_AT = 3;

/** Drops the journal fields that only refine a replay. An undo must not be dropped. */
function withoutNewChanges(args: readonly Bytes[]): Bytes[] | undefined {
  const kept = args.slice(0, CHANGES_AT);
  for (let at = CHANGES_AT; at < args.length; at += 2) {
    const [field = "", value = ""] = args.slice(at, at + 2);
    if (field === "clean_up" && value !== "failed") return undefined;
    if (/^(?:[sm]:|(?:cancelled|escaped|epoch|retry|from|due|busy|worker)$)/.test(field)) kept.push(field, value);
  }
  return kept;
}

/** The position of the first run in the arguments of `TURN`, and the values of a `w` run. */
const RUNS_AT = 3;
const PRESENCE_VALUES = 3;

/** Without `i`, the server denies prefetch beside listeners and limits. A start is still reported, with no event. */
function withoutNewRuns(args: readonly Bytes[]): readonly Bytes[] {
  let kept = args;
  let at = RUNS_AT;
  while (at < kept.length) {
    const letter = kept[at] ?? "";
    const length = 2 + Number(kept[at + 1]) * (letter === "w" ? PRESENCE_VALUES : widthOf(letter));
    if (letter === "e") kept = kept.with(at, "s");
    if (letter === "i") kept = kept.toSpliced(at, 2 + widthOf(letter));
    // The server rejects a malformed run, so the rest does not matter.
    else at = length > 2 ? at + length : kept.length;
  }
  return kept;
}

/** Returns the operation as the latest release accepts it, or `undefined` if it has no such form. */
export function downgrade(operation: Operation): Operation | undefined {
  const rewrite = DOWNGRADES[operation.command];
  const change = rewrite === undefined ? operation.args : rewrite(operation.args, operation.keys);
  if (change === undefined) return undefined;
  return change === operation.args ? operation : { ...operation, ...("length" in change ? { args: change } : change) };
}
