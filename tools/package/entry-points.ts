/** Reads the entry points from `exports` in package.json, which is their only list. */

import manifest from "../../package.json" with { type: "json" };

/** The folder of the bundle. A file in it has the same path as the compiled module has in `dist/`. */
const BUNDLE = "./dist/esm/";

/** Returns the compiled module, relative to `dist/`, of a path that package.json names. */
export function moduleOf(target: string): string {
  if (!target.startsWith(BUNDLE)) throw new Error(`${target} in package.json must be in ${BUNDLE}`);
  return target.slice(BUNDLE.length);
}

/** The compiled module of each entry point, by the name that programs import. */
export const ENTRY_POINTS: ReadonlyMap<string, string> = new Map(
  Object.entries(manifest.exports)
    .filter(([subpath]) => subpath !== "./package.json")
    .map(([subpath, target]) => [subpath.replace(".", manifest.name), moduleOf(target)]),
);
