/**
 * Chooses the quick tests for a changed file.
 *
 * Imports alone cannot do that for the source, because almost every test imports almost all of it. So a source file
 * gets several groups of tests, nearest first, and `npm run test:fast` goes on until a group has run the file's code.
 */

import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { quickFiles } from "./test-files.ts";

const TRANSITION_TESTS = ["test/unit/transition/", "test/servers/conformance/"];

/** `test/unit/` mirrors `src/`. These folders have many of their tests somewhere else. */
const TESTED_ELSEWHERE: [source: string, tests: string[]][] = [
  // The transitions' tests run some rules, such as those for a reused custom ID, that only the job tests assert.
  ["src/transition/", [...TRANSITION_TESTS, "test/unit/features/job/"]],
  ["src/protocol/shared-values.ts", TRANSITION_TESTS],
  ["conformance/", ["test/servers/conformance/"]],
  ["src/integrations/bullmq/", ["test/ecosystem/bullmq/", "test/ecosystem/migrate/"]],
  ["src/integrations/server/", ["test/servers/integration/serve/", "test/checkers/differential/"]],
  ["src/storage/valkey/", ["test/servers/integration/valkey/"]],
  ["spec/", [...TRANSITION_TESTS, "test/project/tidy/spec"]],
  ["docs/", ["test/project/docs/"]],
];

/** Takes the repository's paths. Returns a function that gives the groups of test files for one of them. */
export function nearestTests(root: string, paths: readonly string[]): (path: string) => string[][] {
  const tests = quickFiles(root);
  const importersOf = readImporters(root, paths);
  const below = (folder: string) => tests.filter((test) => test.startsWith(folder));

  function ofFolder(path: string): string[] {
    const [top, layer, folder] = path.split("/");
    const mirrors = top === "src" ? [below(`test/unit/${layer}/${folder}/`), below(`test/unit/${layer}/`)] : [];
    const [, elsewhere = []] = TESTED_ELSEWHERE.find(([source]) => path.startsWith(source)) ?? [];
    return [...(mirrors.find((files) => files.length > 0) ?? []), ...elsewhere.flatMap(below)];
  }

  /** The file itself if it is a test, and the tests that import it, directly or through files outside `src/`. */
  function importing(path: string): string[] {
    const users = new Set([path]);
    for (const user of users) for (const importer of importersOf(user)) if (!isSource(importer)) users.add(importer);
    return tests.filter((test) => users.has(test));
  }

  return (path) =>
    isSource(path)
      ? [ofFolder(path), [...importing(path), ...importersOf(path).flatMap(ofFolder)], tests]
      : [[...ofFolder(path), ...importing(path)]];
}

export function isSource(path: string): boolean {
  return path.startsWith("src/");
}

/** Returns a function that lists the files which import a file directly. */
function readImporters(root: string, paths: readonly string[]): (path: string) => string[] {
  const importers = new Map<string, string[]>();
  for (const path of paths.filter((name) => /\.(?:tsx?|mjs)$/.test(name))) {
    for (const [, specifier = ""] of readFileSync(join(root, path), "utf8").matchAll(
      /(?:from |import[ (])"(\.[^"]+)"/g,
    )) {
      const imported = posix.join(posix.dirname(path), specifier);
      importers.getOrInsert(imported, []).push(path);
    }
  }
  return (path) => importers.get(path) ?? [];
}
