/**
 * The progress callback of long operations, which can also cancel them.
 */

import { EchoMQError } from "../../protocol/errors.ts";
import { quote } from "../../protocol/quote.ts";

/** Progress reporting for a long operation. */
export interface SliceOptions {
  /** Called between batches with the count so far. Throw to stop: the call rejects, and finished work is not undone. */
  readonly onProgress?: (done: number) => void;
}

/**
 * Returns the callback or a no-op. Throws `invalid_option` if it is not a function.
 */
export function progressHook({ onProgress }: SliceOptions): (done: number) => void {
  if (onProgress === undefined) return () => {};
  if (typeof onProgress === "function") return onProgress;
  throw new EchoMQError("invalid_option", `onProgress ${quote(onProgress)} must be a function`, {
    details: { option: "onProgress", value: onProgress },
  });
}
