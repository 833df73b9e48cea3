/** The types of stale-generated.mjs, for the tests. */

export function recordGenerated(root: string): void;
export function staleWarning(root: string): string | undefined;
