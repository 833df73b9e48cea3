/** Types of without-docstrings.mjs, for its tests. */

export function withoutDocstrings(code: string): string;
