/** Waits on a clock. */

import type { Clock } from "../engine/ports.ts";

/**
 * Resolves after `ms`, and cannot be cancelled. The timer keeps the process alive unless `background` is set.
 *
 * It is not `async`, because that would resume its caller some microtasks after the timer's own promise resolves.
 */
export function sleep(clock: Pick<Clock, "after">, ms: number, options?: { background: boolean }): Promise<void> {
  return new Promise((resolve) => void clock.after(ms, resolve, options));
}
