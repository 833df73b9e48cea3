/**
 * The progress callback and the signal of long operations. Both can stop them between batches.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";
import { type AbortOptions, signalOf } from "./abort.ts";

/** Progress reporting for a long operation. */
export interface SliceOptions extends AbortOptions {
  /** Called between batches with the count so far. Throw to stop: the call rejects, and finished work is not undone. */
  readonly onProgress?: (done: number) => void;
}

/** The names of {@link SliceOptions}. */
export const SLICE_OPTION_NAMES = ["onProgress", "signal"] as const;

/**
 * Returns the function to call between batches, which reports progress and throws if the operation must stop.
 *
 * @throws EchoMQError `invalid_option`; the signal's reason if it is already aborted.
 */
export function progressHook(options: SliceOptions): (done: number) => void {
  const { onProgress } = options;
  if (onProgress !== undefined && typeof onProgress !== "function") {
    throw new EchoMQError("invalid_option", `onProgress ${quote(onProgress)} must be a function`, {
      details: { option: "onProgress", value: onProgress },
    });
  }
  const signal = signalOf(options);
  return (done) => {
    onProgress?.(done);
    signal?.throwIfAborted();
  };
}
