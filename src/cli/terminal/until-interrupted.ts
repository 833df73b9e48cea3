/**
 * Runs interruptible work with progress. After Ctrl-C the progress callback throws, which is not a failure.
 */

import type { Host } from "../host.ts";
import { watchInterrupt } from "./interrupt-watch.ts";
import { type Progress, ProgressDisplay } from "./progress-display.ts";

/** Work that reports progress. */
export interface LongWork<Result> {
  /** Output for progress; `undefined` hides it. */
  readonly shownOn: Host | undefined;
  /** Formats progress for display. */
  readonly progress: (done: number) => Progress;
  /** Must call `onProgress` at each safe stopping point and propagate its errors. */
  readonly work: (onProgress: (done: number) => void) => Promise<Result>;
}

/**
 * Runs until completion or the first progress report after Ctrl-C. Propagates errors. Returns the last reported
 * progress, and the result unless it was interrupted.
 */
export async function untilInterrupted<Result>(
  host: Host,
  { shownOn, progress, work }: LongWork<Result>,
): Promise<{ done: number; result: Result | undefined }> {
  using watch = watchInterrupt(host);
  let done = 0;
  using _ = shownOn === undefined ? undefined : new ProgressDisplay(shownOn, () => progress(done));
  try {
    const result = await work((now) => {
      done = now;
      watch.signal.throwIfAborted();
    });
    return { done, result };
  } catch (error) {
    if (error !== watch.signal.reason) throw error;
    return { done, result: undefined };
  }
}
