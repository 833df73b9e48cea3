/** Types of `prerequisites.mjs`. */

export function missingPrerequisite(message: string): string | undefined;

export function describeMissing(names: readonly string[]): string[];
