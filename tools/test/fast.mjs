/**
 * Runs `npm run test:fast`: an incremental build, and then the quick tests, slow ones included, of the files that you
 * have edited. Without uncommitted changes, the files of the last commit count.
 *
 * It starts with the nearest tests, and runs more until one has called code in each edited source file. Arguments
 * replace that choice, as in `npm run test:fast -- features/queue`.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { isSource, nearestTests } from "./nearest-tests.ts";
import { describeMissing } from "./prerequisites.ts";
import { staleWarning } from "./stale-generated.ts";
import { runVitest } from "./vitest.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));

const UNREACHED_ADVICE = "Add one, or if it runs in a child process, name its tests: npm run test:fast -- FOLDER";

function gitPaths(command, ...args) {
  return execFileSync("git", [command, "-z", ...args], { cwd: root, encoding: "utf8" })
    .split("\0")
    .filter(Boolean);
}

const exists = (path) => existsSync(join(root, path));

function editedFiles() {
  const untracked = gitPaths("ls-files", "--others", "--exclude-standard");
  const uncommitted = [...gitPaths("diff", "--name-only", "--no-renames", "HEAD"), ...untracked];
  return uncommitted.length > 0 ? uncommitted : gitPaths("show", "--name-only", "--no-renames", "--format=", "HEAD");
}

function build() {
  const commands = [["node_modules/typescript/bin/tsc", "-b", "src"], ["tools/package/build.mjs"]];
  return commands.every(
    (command) => spawnSync(process.execPath, command, { cwd: root, stdio: "inherit" }).status === 0,
  );
}

function compiledUrl(path) {
  return pathToFileURL(join(root, path.replace(/^src/, "dist").replace(/ts$/, "js")));
}

/** A file of types, imports and re-exports has nothing that a test could run. The compiler has checked it. */
function hasCode(path) {
  if (!isSource(path) || !/\.c?[jt]s$/.test(path) || !exists(path) || !existsSync(compiledUrl(path))) return false;
  const notCode = /\/\*.*?\*\/|\/\/[^\n]*|^(?:import |export [{*])[^;]*;/gms;
  return readFileSync(compiledUrl(path), "utf8").replaceAll(notCode, "").trim() !== "";
}

/** Coverage cannot show who reads a constant, so a file of constants also needs the tests of its importers. */
function isReached({ path, groups }, results) {
  const { href } = compiledUrl(path);
  const hasRunImporters = groups.length <= 1;
  return results.some(({ reached }) =>
    reached.some(({ url, isCalled }) => url === href && (isCalled || hasRunImporters)),
  );
}

/** Runs the groups of tests, nearest first, until one fails or all edited code has run. Returns each run's result. */
async function runNearest(edited) {
  const groupsOf = nearestTests(
    root,
    gitPaths("ls-files", "--cached", "--others", "--exclude-standard").filter(exists),
  );
  const untested = edited.filter((path) => groupsOf(path).flat().length === 0);
  if (untested.length > 0) console.log(`No quick test was chosen for ${untested.join(", ")}.`);
  const results = [];
  const done = new Set();
  let waiting = edited.map((path) => ({ path, groups: groupsOf(path) }));
  while (waiting.some(({ groups }) => groups.length > 0)) {
    const filters = [...new Set(waiting.flatMap(({ groups }) => groups.shift()))].filter((file) => !done.has(file));
    if (filters.length > 0) {
      const reason = done.size === 0 ? "" : `, because none has yet run ${waiting.map(({ path }) => path).join(", ")}`;
      console.log(`Running ${filters.length} of the test files${reason}.`);
      for (const file of filters) done.add(file);
      results.push(await runVitest({ root, isLong: false, filters, env: { ECHOMQ_REACHED: "1" } }));
      if (results.at(-1).failed > 0) return results;
    }
    waiting = waiting.filter((file) => hasCode(file.path) && !isReached(file, results));
  }
  const failures = waiting.map(({ path }) => `${path}: no quick test runs its code. ${UNREACHED_ADVICE}`);
  return [...results, { passed: 0, failures, missing: [] }];
}

async function main(filters) {
  if (!build()) return 1;
  const results =
    filters.length > 0 ? [await runVitest({ root, isLong: false, filters })] : await runNearest(editedFiles());
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  const failures = results.flatMap((result) => result.failures);
  for (const failure of failures) console.log(`FAIL ${failure}`);
  for (const line of describeMissing(results.flatMap(({ missing }) => missing))) console.log(line);
  if (passed + failures.length === 0) console.log("No test ran. Name some, as in: npm run test:fast -- features/queue");
  else console.log(`${passed} passed, ${failures.length} failed`);
  return failures.length === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
// Printed last, where it is seen. Stale files can also be why the build or a test has failed.
const warning = staleWarning(root);
if (warning !== undefined) console.log(warning);
