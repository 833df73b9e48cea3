/**
 * Validates the optional arguments of `retry` and `remove`.
 *
 * A number counts as absent: it is the index that `ids.map(queue.remove, queue)` passes.
 */

import { assertBoolean, assertKnownOptions } from "../../core/support/option-check.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/** The state from which a job is retried. `failed` is BullMQ's name for `dead`. */
export type RetryState = "dead" | "failed" | "completed";

/** The result of `retry`. `not_dead` and `not_completed` mean that the job is in another state and was not changed. */
export type RetryOutcome = "ok" | "gone" | "not_dead" | "not_completed";

/** Options of `remove`. */
export interface RemoveOptions {
  /**
   * Also removes the job's descendants, in any queue, except those that are locked or that another job still waits for.
   * Default `false`.
   */
  readonly removeChildren?: boolean | undefined;
}

const REMOVE_TABLE = { owner: "remove", known: ["removeChildren"], example: "{ removeChildren: true }" };

/** Returns the state to retry from. Throws `invalid_option` for anything but a {@link RetryState}. */
export function checkedRetryState(state: unknown = "dead"): "dead" | "completed" {
  if (state === "completed") return state;
  if (state === "dead" || state === "failed" || typeof state === "number") return "dead";
  throw new EchoMQError("invalid_option", `Cannot retry from state ${quote(state)}. Use "dead" or "completed".`, {
    details: { option: "state", value: state },
  });
}

/** Returns whether descendants are removed too. Throws `unknown_option` or `invalid_option`. */
export function removesChildren(options: RemoveOptions | number = {}): boolean {
  if (typeof options === "number") return false;
  assertKnownOptions(options, REMOVE_TABLE);
  const { removeChildren = false } = options;
  assertBoolean(removeChildren, "removeChildren");
  return removeChildren;
}
