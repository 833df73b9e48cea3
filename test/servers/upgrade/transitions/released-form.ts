/**
 * Gives the calls of a random program the form that the latest release knows, so that both sides can run them.
 *
 * A command that gains an argument or a key needs an entry in {@link DOWNGRADES}, once the programs send that.
 */

import type { Bytes } from "../../../../src/protocol/bytes.ts";
import type { Verb } from "../../../../src/protocol/verbs.generated.ts";
import type { Operation } from "../../../../src/storage/valkey/call/pending-call.ts";

/**
 * Returns the arguments in their released form, or the parts of the operation to replace, or `undefined` if the call
 * uses a feature that must not be dropped.
 */
type Downgrade = (args: readonly Bytes[], keys: readonly Bytes[]) => readonly Bytes[] | Partial<Operation> | undefined;

/** The release requires an unused third key in a limiter's commands. */
const withDeferredKey: Downgrade = (_, keys) => ({ keys: keys.toSpliced(2, 0, `${keys[0]}:deferred`) });

/** How to turn each changed command into its released form. */
const DOWNGRADES: Partial<Record<Verb, Downgrade>> = {
  // One line per command, in alphabetical order.
  DTRIM: (args) => args.slice(0, 1),
  LANEJOBS: (args) => (args[0] === "" ? undefined : args),
  PADJUST: withDeferredKey,
  PERMIT: withDeferredKey,
  POFFER: withDeferredKey,
  PSTATUS: withDeferredKey,
  PTAKE: withDeferredKey,
  SWEEP: (args) => args.slice(0, 10),
};

/** Returns the operation as the latest release accepts it, or `undefined` if it has no such form. */
export function downgrade(operation: Operation): Operation | undefined {
  const rewrite = DOWNGRADES[operation.command];
  const change = rewrite === undefined ? operation.args : rewrite(operation.args, operation.keys);
  if (change === undefined) return undefined;
  return change === operation.args ? operation : { ...operation, ...("length" in change ? { args: change } : change) };
}
