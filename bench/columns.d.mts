/** Types of `columns.mjs`, for its tests. */

export function skipReason(column: { readonly server?: string }, modulePath?: string): string | undefined;
