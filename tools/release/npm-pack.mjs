/** Reads the output of `npm pack --json`, which is an array up to npm 11 and an object by package name since npm 12. */

export function packedOf(output) {
  return Object.values(JSON.parse(output))[0];
}
