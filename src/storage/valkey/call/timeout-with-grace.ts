/**
 * A timeout for a reply from the server. After a blocked event loop, timers fire before sockets are read, so the reply
 * may be waiting unread, or the command may only just have been written. A timer that fires late therefore waits again.
 */

import type { Clock, Timer } from "../../../core/engine/ports.ts";

const GRACE_MS_MAX = 1000;

/** The event loop can be blocked again during a grace period. */
const GRACES_MAX = 3;

/** Like `clock.after`, but a timer that fires late is extended by its lateness, up to three times by 1 s. */
export function timeoutWithGrace(
  clock: Clock,
  ms: number,
  expire: () => void,
  options?: { background: boolean },
): Timer {
  const arm = (delayMs: number, gracesLeft: number): Timer => {
    const dueAt = clock.now() + delayMs;
    const check = (): void => {
      const lateMs = clock.now() - dueAt;
      if (lateMs < 1 || gracesLeft === 0) expire();
      else timer = arm(Math.min(lateMs, GRACE_MS_MAX), gracesLeft - 1);
    };
    return clock.after(delayMs, check, options);
  };
  let timer = arm(ms, GRACES_MAX);
  return { cancel: () => timer.cancel() };
}
