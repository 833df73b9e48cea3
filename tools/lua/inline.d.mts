export function inlined(definitions: Record<string, string>, entries: string[]): Record<string, string>;
