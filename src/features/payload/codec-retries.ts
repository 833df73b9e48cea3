/**
 * Retries a codec call for work that is already done, and that must not be lost because a key service was briefly down.
 */

import type { Clock } from "../../core/engine/ports.ts";
import { sleep } from "../../core/support/sleep.ts";
import { isEchoMQError } from "../../protocol/errors.ts";

/** The delay before each retry. */
const DELAYS_MS = [50, 250, 1000, 3000];

/**
 * Calls `convert` until it succeeds, its error is permanent, or the retries are used up. `onDelay` is called before
 * each wait.
 */
export async function withCodecRetries<Value>(
  clock: Clock,
  convert: () => Value | Promise<Value>,
  { onDelay, isRetried = mayPass }: { onDelay?: (ms: number) => void; isRetried?: (error: unknown) => boolean } = {},
): Promise<Value> {
  for (const delayMs of DELAYS_MS) {
    try {
      return await convert();
    } catch (error) {
      if (!isRetried(error)) throw error;
    }
    onDelay?.(delayMs);
    await sleep(clock, delayMs);
  }
  return await convert();
}

/** Whether an application's own codec or layer threw. The built-in ones fail the same way every time. */
function mayPass(error: unknown): boolean {
  return !isEchoMQError(error) || isCodecError(error);
}

/** Whether an error wraps what an application's own codec threw. */
export function isCodecError(error: unknown): boolean {
  return isEchoMQError(error, "invalid_payload") && "codec" in error.details;
}
