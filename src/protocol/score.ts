/** Sorted-set scores with a special meaning (docs/protocol/jobs.md, docs/protocol/lanes.md). */

/** The maximum priority value, 2^21. A waiting job's score is its priority, and 0 runs first. */
export const PRIORITY_MAX = 2 ** 21;
