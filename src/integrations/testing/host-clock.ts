/**
 * A real-time timeout for handlers that do real work, which virtual time cannot bound.
 */

// This timeout bypasses the clock port because virtual time is stopped during the wait.
declare const setTimeout: (action: () => void, ms: number) => unknown;
declare const clearTimeout: (timer: unknown) => void;
declare const performance: { now(): number };

/** Real ms since an arbitrary start. */
export function realNow(): number {
  return performance.now();
}

/** Returns whether `promise` settles within `ms` of real time. Leaves no timer behind. */
export async function endsWithin(promise: Promise<unknown>, ms: number): Promise<boolean> {
  let timer: unknown;
  const late = new Promise<boolean>((resolve) => {
    timer = setTimeout(() => resolve(false), ms);
  });
  const done = promise.then(
    () => true,
    () => true,
  );
  try {
    return await Promise.race([done, late]);
  } finally {
    clearTimeout(timer);
  }
}
