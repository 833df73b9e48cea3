/**
 * Runs `npm run test:fast`: an incremental build, and then the quick tests that belong to the files you have edited.
 *
 * `test/unit/` mirrors `src/`, so an edit in `src/features/lane/` runs `test/unit/features/lane/`. An edited test runs
 * itself. Without uncommitted changes, the files of the last commit count. Arguments replace that choice, as in
 * `npm run test:fast -- features/queue`.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describeMissing } from "./test/prerequisites.mjs";
import { staleWarning } from "./test/stale-generated.mjs";
import { runVitest } from "./test/vitest.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));

function git(...args) {
  return execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\n").filter(Boolean);
}

function editedFiles() {
  const uncommitted = [...git("diff", "--name-only", "HEAD"), ...git("ls-files", "--others", "--exclude-standard")];
  return uncommitted.length > 0 ? uncommitted : git("show", "--name-only", "--format=", "HEAD");
}

/** Returns the test file or folder that belongs to a file, if there is one. */
function testsOf(path) {
  const [top, layer, folder] = path.split("/");
  const isQuickTest = top === "test" && /(?<!\.long)\.test\.ts$/.test(path);
  const candidates = top === "src" ? [`test/unit/${layer}/${folder}/`, `test/unit/${layer}/`] : [];
  return (isQuickTest ? [path] : candidates).find((candidate) => existsSync(join(root, candidate))) ?? [];
}

function build() {
  const commands = [["node_modules/typescript/bin/tsc", "-b", "src"], ["tools/package/build.mjs"]];
  return commands.every(
    (command) => spawnSync(process.execPath, command, { cwd: root, stdio: "inherit" }).status === 0,
  );
}

async function main(args) {
  if (!build()) return 1;
  const filters = args.length > 0 ? args : [...new Set(editedFiles().flatMap(testsOf))];
  if (filters.length === 0) {
    console.log("No quick test belongs to the edited files. Name some, as in: npm run test:fast -- features/queue");
    return 0;
  }
  console.log(`running ${filters.join(" ")}`);
  const { passed, failed, failures, missing } = await runVitest({ root, isLong: false, filters });
  for (const failure of failures) console.log(`FAIL ${failure}`);
  for (const line of describeMissing(missing)) console.log(line);
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
// Printed last, where it is seen. Stale files can also be why the build or a test has failed.
const warning = staleWarning(root);
if (warning !== undefined) console.log(warning);
