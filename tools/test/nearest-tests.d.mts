/** Types of `nearest-tests.mjs`. */

export function nearestTests(root: string, paths: readonly string[]): (path: string) => string[][];
