/** Measures the peak of a rate. */

/** The most of these times that lie in any span of `ms`, which excludes its end. */
export function mostWithin(times: readonly number[], ms: number): number {
  const sorted = times.toSorted((a, b) => a - b);
  let most = 0;
  let first = 0;
  for (const [last, time] of sorted.entries()) {
    while (time - sorted[first] >= ms) first += 1;
    most = Math.max(most, last - first + 1);
  }
  return most;
}
