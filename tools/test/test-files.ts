/** Lists the test files of each suite, by their paths from the repository's root. */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const isLong = (path: string) => path.endsWith(".long.test.ts");

/** The files of `npm test`, including the tests of types. */
export function quickFiles(root: string): string[] {
  return testFiles(root, "test").filter((path) => !isLong(path));
}

/** The files of `npm run test:slow`. Only loading a file shows for certain which of its tests have the tag. */
export function slowFiles(root: string): string[] {
  return quickFiles(root).filter((path) => path.endsWith(".test.ts"));
}

/** The files of `npm run test:long`. Those that need the newest outside packages have a command of their own. */
export function longFiles(root: string): string[] {
  return testFiles(root, "test").filter((path) => isLong(path) && !path.startsWith("test/ecosystem/newest/"));
}

/** The files of `npm run test:core`. */
export function coreFiles(root: string): string[] {
  return readFileSync(join(root, "test/support/suite/core.txt"), "utf8")
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((name) => `test/${name}.long.test.ts`);
}

/** The long suite installs libraries below test/, and some ship their own tests. */
function testFiles(root: string, folder: string): string[] {
  return readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`;
    if (entry.isDirectory()) return entry.name === "node_modules" ? [] : testFiles(root, path);
    return /\.test(?:-d)?\.ts$/.test(path) ? [path] : [];
  });
}
