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
import {
  ADMIT_LETTER_TAGS,
  TURN_LETTER_REGISTER,
  TURN_LETTER_REGISTER_LONG,
} from "../../../transition/spec-names.generated.ts";
import { isAsk, NO_RECEIPT } from "../../../transition/store/asks.ts";
import type { Operation } from "./pending-call.ts";

/** The latest release, and its reply to `EMQ.REVISION`. */
export const RELEASED: { readonly version: OutdatedRelease; readonly revision: string } = {
  version: "0.5.0",
  revision: "75c8ad6c966869b2",
};

/** The revisions of the releases before it, whose servers are refused. Release 0.1.0 does not know `EMQ.REVISION`. */
export const UNSUPPORTED_REVISIONS: readonly unknown[] = ["9ea59f2bf9b0d632", "062a20470df3ae48", "a19acc4e81b264aa"];

/**
 * Returns the arguments in their released form, or the parts of the operation to replace, or `undefined` if the call
 * uses a feature that must not be dropped.
 */
type Downgrade = (args: readonly Bytes[], keys: readonly Bytes[]) => readonly Bytes[] | Partial<Operation> | undefined;

/** How to turn each changed command into its released form. */
export const DOWNGRADES: Partial<Record<Verb, Downgrade>> = {
  // One line per command, in alphabetical order.
  ADMIT: (args) => (hasTags(withoutTimeLimit(args)) ? undefined : withoutTimeLimit(args)),
  CANCEL: withoutTimeLimit,
  CHILD: withoutTimeLimit,
  CLEAN: withoutTimeLimit,
  EXPECT: withoutTimeLimit,
  FADD: withoutTimeLimit,
  FEDIT: withoutTimeLimit,
  FFAIL: withoutTimeLimit,
  HOLD: withoutTimeLimit,
  RELEASE: (args) => (args.length > 2 ? undefined : args),
  // The released server keeps no history, so it deletes the job.
  SFINISH: (args) => (args.length > 9 ? args.slice(0, args[6] === "" ? 6 : 7) : args),
  SPARK: (args) => args.slice(0, 6),
  // The released server accepts no ask, so every reply is to a `send`, and does nothing.
  SSAVE: withoutReplies,
  SSEND: (given) => {
    const args = withoutTimeLimit(given);
    if ((args[4] ?? "any") !== "any" || isAsk(args[5] ?? "")) return undefined;
    // The released server takes no alias.
    return args.slice(0, args.length > 7 && args[5] === NO_RECEIPT ? 5 : 7);
  },
  SSTART: (args) => (isAsk(args[2] ?? "") ? undefined : args),
  SWEEP: (args) => args.slice(0, 9),
  TURN: withShortRegistration,
};

/** The released server takes 1024 bytes of job names and details. It lists a worker with more names as handling all. */
function withShortRegistration(args: readonly Bytes[]): readonly Bytes[] {
  if (args[3] !== TURN_LETTER_REGISTER_LONG) return args;
  const entry = args[7] ?? "";
  const namesEnd = entry.lastIndexOf("]") + 1;
  const short = namesEnd > 1024 ? `null${entry.slice(namesEnd)}` : entry.slice(0, namesEnd);
  return [...args.slice(0, 3), TURN_LETTER_REGISTER, ...args.slice(4, 7), short, ...args.slice(8)];
}

function withoutTimeLimit(args: readonly Bytes[]): readonly Bytes[] {
  return args[0] === "until" ? args.slice(2) : args;
}

/** The changes of `SSAVE` follow three other arguments, as pairs of a field and its value. */
function withoutReplies(args: readonly Bytes[]): readonly Bytes[] {
  const kept = args.filter((_, at) => at < 3 || args[at - ((at - 3) % 2)]?.startsWith("a:") !== true);
  return kept.length === args.length ? args : kept;
}

/** Whether any run of `ADMIT` rows has tags. */
function hasTags(runs: readonly Bytes[]): boolean {
  for (let at = 0; at < runs.length; ) {
    const shape = runs[at] ?? "";
    if (shape.includes(ADMIT_LETTER_TAGS)) return true;
    at += 2 + Math.abs(Number(runs[at + 1])) * (2 + shape.length);
  }
  return false;
}

/** Returns the operation as the latest release accepts it, or `undefined` if it has no such form. */
export function downgrade(operation: Operation): Operation | undefined {
  const rewrite = DOWNGRADES[operation.command];
  const change = rewrite === undefined ? operation.args : rewrite(operation.args, operation.keys);
  if (change === undefined) return undefined;
  return change === operation.args ? operation : { ...operation, ...("length" in change ? { args: change } : change) };
}
