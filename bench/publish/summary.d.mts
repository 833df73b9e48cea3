/** Types of `summary.mjs`, for its test. */

export function verdictOf(lead: number | undefined): string;
export function lossesTo(peer: string, leads: Record<string, number | undefined>): string;
export function summary(): { table: string; runs: string[] };
