/** Reads the output of `npm pack --json`, which is an array up to npm 11 and an object by package name since npm 12. */

interface Packed {
  readonly filename: string;
  readonly files: readonly { readonly path: string }[];
}

export function packedOf(output: string): Packed {
  const [packed] = Object.values(JSON.parse(output) as Record<string, Packed>);
  if (packed === undefined) throw new Error("npm pack has packed nothing");
  return packed;
}
