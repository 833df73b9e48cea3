/**
 * Waits for a promise with a deadline. The timer keeps the process alive, and a timeout does not cancel the work.
 */

import type { Clock } from "../engine/ports.ts";

/** Returns whether `promise` settles within `ms`. A negative timeout counts as 0. Never rejects. */
export function within(clock: Pick<Clock, "after">, promise: Promise<unknown>, ms: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.after(Math.max(0, ms), () => resolve(false));
    const finish = () => {
      timer.cancel();
      resolve(true);
    };
    promise.then(finish, finish);
  });
}
