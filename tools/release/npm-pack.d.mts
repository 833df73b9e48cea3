/** The types of npm-pack.mjs. */

export function packedOf(output: string): { filename: string; files: { path: string }[] };
