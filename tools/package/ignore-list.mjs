/**
 * Lists the files in `dist/` that the package leaves out, as the text of `dist/.npmignore`.
 *
 * `files` in package.json names only folders, because npm 12 takes minutes over a pattern that matches many files.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join, posix } from "node:path";

/** A sandbox starts these by their path, so no module imports them. */
const CHILD_SCRIPTS = ["main", "thread-host", "watchdog"].map((name) => `runtime/sandbox/child/${name}.js`);

/** The bundle, its wrappers and the playground's static site, which have rules of their own. */
const BUILT_FOLDERS = /^(?:cjs|entry|playground)\//;

const RULES = ["*.tsbuildinfo", "*.d.ts", "*.d.cts", "!/cjs/**/*.d.ts", "!/entry/*.d.ts", "/playground"];

/** Returns the paths that a field of package.json names under any condition, relative to `dist/`. */
function targetsOf(field) {
  return typeof field === "string" ? [posix.relative("dist", field)] : Object.values(field).flatMap(targetsOf);
}

/** Returns `roots` and every module that they import, directly or not. */
function reachedFrom(dist, roots) {
  const reached = new Set(roots);
  for (const path of reached) {
    const code = readFileSync(join(dist, path), "utf8");
    for (const [, specifier] of code.matchAll(/(?:from |import[ (]|require\()"(\.[^"]+\.c?js)"/g)) {
      const imported = posix.join(posix.dirname(path), specifier);
      // An example in a docstring may import a file of the user's.
      if (existsSync(join(dist, imported))) reached.add(imported);
    }
  }
  return reached;
}

/** Besides fixed rules, the list has each module that nothing loads, such as one whose source has only types. */
export function ignoreList(root) {
  const dist = join(root, "dist");
  const { exports, imports, browser, bin } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  const isModule = (path) => /\.c?js$/.test(path) && !BUILT_FOLDERS.test(path);
  const reached = reachedFrom(dist, [
    ...targetsOf([exports, imports, browser, bin]).filter(isModule),
    ...CHILD_SCRIPTS,
  ]);
  const modules = readdirSync(dist, { recursive: true })
    .map((path) => path.replaceAll("\\", "/"))
    .filter(isModule);
  const unused = modules.filter((path) => !reached.has(path)).map((path) => `/${path}`);
  return `${[...RULES, ...unused.sort()].join("\n")}\n`;
}
