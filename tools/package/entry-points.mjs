/** Reads the entry points from `exports` in package.json, and checks that they all have the same conditions. */

import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * @param {string} root
 * @returns {{ name: string, module: string }[]} `module` is the compiled module, relative to `dist/`.
 */
export function entryPoints(root) {
  const { exports } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  return Object.entries(exports)
    .filter(([subpath]) => subpath !== "./package.json")
    .map(([subpath, target]) => {
      const name = subpath === "." ? "index" : subpath.slice(2);
      const module = target.default ?? target;
      const types = { require: `./dist/cjs/${name}.d.ts`, default: `./dist/entry/${name}.d.ts` };
      const expected = {
        types,
        // esbuild stops matching `module` once it is given a condition, and only these files can leave the engine out.
        "echomq-no-embedded": module,
        module,
        require: `./dist/cjs/${name}.js`,
        node: `./dist/entry/${name}.js`,
        default: module,
      };
      if (JSON.stringify(target) !== JSON.stringify(expected)) {
        throw new Error(`exports["${subpath}"] in package.json must be ${JSON.stringify(expected, undefined, 2)}`);
      }
      if (!existsSync(join(root, "src", "entry", `${name}.ts`))) {
        throw new Error(`Add src/entry/${name}.ts, which re-exports the source of ${module}`);
      }
      return { name, module: module.slice("./dist/esm/".length) };
    });
}
