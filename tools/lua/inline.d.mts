/** Types of inline.mjs, for its test. */

export function inlined(definitions: Record<string, string>, entries: string[]): Record<string, string>;
