export function packedOf(output: string): { filename: string; files: { path: string }[] };
