/**
 * Rewrites calls for the `echomq serve` of the latest release, which has no Lua and only runs its own transitions.
 *
 * A command that gains an argument or a key needs an entry in {@link DOWNGRADES}, and its caller must accept the old
 * reply. A new command needs no entry, unless a released one can replace it: the server does not know it, and the call
 * rejects with `unsupported`.
 */

import type { OutdatedRelease } from "../../../core/engine/engine.ts";
import type { Bytes } from "../../../protocol/bytes.ts";
import { CONDITION_WORD, KEEP_UNDOS } from "../../../protocol/shared-values.ts";
import { turnRuns } from "../../../protocol/turn-runs.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";
import { CANCEL_ARG, REMOVE_ARG, REPEAT_ARG } from "../../../transition/positions.generated.ts";
import { TURN_LETTER_TRIES_UNTIL } from "../../../transition/spec-names.generated.ts";
import type { Operation } from "./pending-call.ts";

/** The latest release, and its reply to `EMQ.REVISION`. */
export const RELEASED: { readonly version: OutdatedRelease; readonly revision: string } = {
  version: "0.12.0",
  revision: "46c879492171f43f",
};

/** The revisions of the releases before it, whose servers are refused. Release 0.1.0 does not know `EMQ.REVISION`. */
export const UNSUPPORTED_REVISIONS: readonly unknown[] = [
  "9ea59f2bf9b0d632",
  "062a20470df3ae48",
  "a19acc4e81b264aa",
  "75c8ad6c966869b2",
  "e391bdb858822a24",
  "d40a5104854c9f81",
  "609f36c1f41ac9ed",
  "4a3609edc56ccef0",
  "55b79730325c9c27",
  "3b8d6c6d3e051050",
];

/**
 * Returns the arguments in their released form, or the parts of the operation to replace, or `undefined` if the call
 * uses a feature that must not be dropped.
 */
type Downgrade = (args: readonly Bytes[], keys: readonly Bytes[]) => readonly Bytes[] | Partial<Operation> | undefined;

/** How to turn each changed command into its released form. */
export const DOWNGRADES: Partial<Record<Verb, Downgrade>> = {
  // One line per command, in alphabetical order.
  CANCEL: unconditional((args) => (args[CANCEL_ARG.force] === "requested" ? args.slice(0, CANCEL_ARG.force) : args)),
  CLEAN: (args) => (args.at(-1) === KEEP_UNDOS ? undefined : args),
  RELEASE: unconditional((args) => args),
  REMOVE: unconditional((args) => (args[REMOVE_ARG.force] === KEEP_UNDOS ? undefined : args)),
  REPEAT: releasedRepeat,
  SSEND: unconditional((args) => args),
  TURN: withoutTries,
};

/** The released server takes no condition. Its caller has compared the job just before. */
function unconditional(rewrite: Downgrade): Downgrade {
  return (args, keys) => {
    const [keyword, , ...own] = args;
    return rewrite(keyword === CONDITION_WORD ? own : args, keys);
  };
}

/**
 * The released server checks no conditions, and restarts the count of jobs, so it must not move a limited scheduler.
 */
function releasedRepeat(args: readonly Bytes[]): readonly Bytes[] | undefined {
  const words = args.slice(REPEAT_ARG.rest).filter((_, at) => at % 2 === 0);
  // The conditions are the last pairs.
  const plain = args.slice(0, args.length - 2 * words.filter((word) => word.startsWith("if_")).length);
  if (args[REPEAT_ARG.mode] !== "move") return plain;
  return words.includes("limit") ? undefined : plain.with(REPEAT_ARG.mode, "replace");
}

/** The released server cannot record when a called job's retries stop, so they go on. */
function withoutTries(args: readonly Bytes[]): readonly Bytes[] {
  const runs = turnRuns(args).filter(({ op }) => op === TURN_LETTER_TRIES_UNTIL);
  return runs.reduceRight((rest, { from, past }) => rest.toSpliced(from, past - from), args);
}

/** Returns the operation as the latest release accepts it, or `undefined` if it has no such form. */
export function downgrade(operation: Operation): Operation | undefined {
  const rewrite = DOWNGRADES[operation.command];
  const change = rewrite === undefined ? operation.args : rewrite(operation.args, operation.keys);
  if (change === undefined) return undefined;
  return change === operation.args ? operation : { ...operation, ...("length" in change ? { args: change } : change) };
}
