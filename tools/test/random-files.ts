/**
 * Finds the randomised test files: those that import fast-check or the run's seed, directly or through test helpers.
 */

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";

const SOURCES = /^(?:fast-check$|.*\/random\/seed\.ts$)/;

/** Returns their sorted paths, relative to the root. */
export function randomFiles(root: string): string[] {
  const known = new Map<string, boolean>();
  return filesIn(join(root, "test"))
    .filter((path) => path.endsWith(".test.ts") && isRandom(path, known))
    .map((path) => relative(root, path).split(sep).join("/"))
    .sort();
}

/** Leaves out the packages that the long suite installs, which have tests of their own and link back to the root. */
function filesIn(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.name === "node_modules") return [];
    return entry.isDirectory() ? filesIn(path) : [path];
  });
}

function isRandom(path: string, known: Map<string, boolean>): boolean {
  const before = known.get(path);
  if (before !== undefined) return before;
  // Visit each file once, even in an import cycle.
  known.set(path, false);
  const names = [...readFileSync(path, "utf8").matchAll(/from "([^"]+)"/g)].map(([, name = ""]) => name);
  const found = names.some((name) => SOURCES.test(name) || isRandomThere(join(dirname(path), name), name, known));
  known.set(path, found);
  return found;
}

/** Product sources get randomness from ports, which the tests supply. */
function isRandomThere(path: string, name: string, known: Map<string, boolean>): boolean {
  return name.startsWith(".") && path.includes(`${sep}test${sep}`) && existsSync(path) && isRandom(path, known);
}
