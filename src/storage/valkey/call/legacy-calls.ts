/**
 * Rewrites calls for `echomq serve` 0.1.0, which has no Lua and only runs the transitions that it was released with.
 *
 * A command that has gained an argument since then needs an entry here, and its caller must accept the 0.1.0 reply.
 * A new command needs no entry: the server does not know it, and the call rejects with `unsupported`.
 */

import type { Bytes } from "../../../protocol/bytes.ts";
import { withoutReservations } from "../../../protocol/turn-runs.ts";
import type { Verb } from "../../../protocol/verbs.generated.ts";

/** Returns the arguments in their 0.1.0 form, or `undefined` if they use a feature that must not be dropped. */
type Downgrade = (args: readonly Bytes[]) => readonly Bytes[] | undefined;

/** Drops the group `new`, which asks the server to report a collision of generated IDs. */
const withoutNewGroup: Downgrade = (args) =>
  args.at(-5) === "new" && args.slice(-3).join("") === "" ? args.slice(0, -5) : args;

/** Rejects runs with the letter `f` (LIFO). */
const unlessLifo: Downgrade = (args) => {
  for (let at = 0; at < args.length; ) {
    const shape = args[at] ?? "";
    if (shape.includes("f")) return undefined;
    at += 2 + Math.max(0, Number(args[at + 1])) * (2 + shape.length);
  }
  return args;
};

export const DOWNGRADES: Partial<Record<Verb, Downgrade>> = {
  ADMIT: unlessLifo,
  PRIORITY: (args) => (args[2] === "lifo" ? undefined : args),
  CHILD: withoutNewGroup,
  HOLD: withoutNewGroup,
  REPROCESS: (args) => (args.length > 1 ? undefined : args),
  SWEEP: (args) => (args.length > 5 ? args.slice(0, 5) : args),
  TURN: withoutReservations,
};
