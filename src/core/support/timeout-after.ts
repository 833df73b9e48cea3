/**
 * Timeouts that allow for a stall of this process. After a stall, timers fire before sockets are read, so a plain timer
 * would fail work whose answer came in time.
 *
 * Use these to decide that something else is too slow. Use `clock.after` or `within` for a time that the outside world
 * keeps, such as a shutdown deadline or the end of a lease.
 */

import type { Clock, Timer } from "../engine/ports.ts";
import { canStall, timerTime } from "./timer-time.ts";
import { within } from "./with-deadline.ts";

/** The process can stall again during an extension. The limit stops a handler that keeps causing stalls itself. */
const EXTENSIONS_MAX = 3;

/** The lateness from which a stall is worth naming in an error, in ms. */
const NOTE_MS_MIN = 1000;

const BACKGROUND = { background: true };

/**
 * Like `clock.after`, but if the middle or the end of the wait falls into a stall, it waits again for as long as it was
 * late, up to half of `ms`. Checking the middle catches a long stall that ends just before the timeout.
 *
 * @param expire receives a clause for its error message, which is empty unless there was a long stall.
 */
export function timeoutAfter(
  clock: Clock,
  ms: number,
  expire: (stallNote: string) => void,
  options?: { background: boolean },
): Timer {
  if (!canStall(clock)) return clock.after(ms, () => expire(""), options);
  let middle: Timer;
  let end: Timer;
  let stallNote = "";
  function wait(waitMs: number, extensionsLeft: number): void {
    const halfMs = Math.floor(waitMs / 2);
    const startedAt = timerTime(clock);
    let middleLateMs = 0;
    function checkMiddle(): void {
      middleLateMs = timerTime(clock) - startedAt - halfMs;
    }
    function checkEnd(): void {
      const lateMs = Math.max(middleLateMs, timerTime(clock) - startedAt - waitMs);
      if (lateMs >= NOTE_MS_MIN) stallNote = ", during which the event loop was blocked";
      if (lateMs < 1 || extensionsLeft === 0) expire(stallNote);
      else wait(Math.ceil(Math.min(lateMs, ms / 2)), extensionsLeft - 1);
    }
    middle = clock.after(halfMs, checkMiddle, BACKGROUND);
    end = clock.after(waitMs, checkEnd, options);
  }
  wait(ms, EXTENSIONS_MAX);
  return {
    cancel() {
      middle.cancel();
      end.cancel();
    },
  };
}

/** Returns whether `promise` settles before a {@link timeoutAfter} of `ms`. Never rejects. */
export function beforeTimeout(clock: Clock, promise: Promise<unknown>, ms: number): Promise<boolean> {
  return within({ after: (waitMs, expire) => timeoutAfter(clock, waitMs, expire) }, promise, ms);
}
