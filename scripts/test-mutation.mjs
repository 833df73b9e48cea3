/**
 * `npm run test:mutation -- PATH [TESTS…]`: lets Stryker change the source in PATH, one place at a time, and lists the
 * changes that no test notices. String literals are left alone, because most are message texts.
 *
 * PATH is a file or folder in `src/`, or several with commas between them. `FILE:10-20` selects lines. TESTS are files
 * or folders of the quick suite, by default the unit tests of the first path's feature.
 *
 * Flags go to Stryker, written as `--name` or `--name=value`. With `--incremental`, it keeps the previous result of
 * each mutant whose code and tests have not changed.
 *
 * Stryker rewrites the source while it runs, so it gets a temporary copy of the checkout.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));

/** Version 10 needs Node.js 22. */
const VERSION = "9.6.1";
const PREFIX = join(root, `node_modules/.cache/echomq/stryker-${VERSION}`);
const STRYKER = join(PREFIX, "node_modules/@stryker-mutator/core/bin/stryker.js");
const REPORT = join(root, "coverage/mutation");

function installStryker() {
  const stamp = join(PREFIX, "installed");
  if (existsSync(stamp)) return;
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"];
  execFileSync("npm", ["install", `--prefix=${PREFIX}`, ...flags, `@stryker-mutator/core@${VERSION}`], {
    stdio: "inherit",
  });
  writeFileSync(stamp, "");
}

/** Returns a pattern relative to the root. The path may leave out `base`, and a folder stands for its `files`. */
function patternOf(argument, base, files) {
  const [, path, lines = ""] = /^(.*?)(:[\d:]+-[\d:]+)?$/.exec(argument);
  const found = [resolve(root, path), resolve(root, base, path)].find((each) => existsSync(each));
  if (found === undefined || relative(root, found).startsWith("..")) fail(`${path} is not in this checkout`);
  return relative(root, found) + (statSync(found).isDirectory() ? `/**/${files}` : lines);
}

function fail(message) {
  console.error(message);
  process.exit(2);
}

function copyCheckout(folder) {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  for (const path of execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0"))
    if (path !== "" && existsSync(join(root, path))) cpSync(join(root, path), join(folder, path));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
}

function writeConfigs(folder, mutate, include) {
  const test = { include, globalSetup: [], typecheck: { enabled: false } };
  const vitest = `export default { ...base, test: { ...base.test, ...${JSON.stringify(test)} } };`;
  writeFileSync(join(folder, "vitest.mutation.ts"), `import base from "./vitest.config.ts";\n${vitest}\n`);
  const stryker = {
    plugins: [join(folder, "scripts/mutation/stryker-plugin.mjs")],
    testRunner: "resident-vitest",
    mutate: [...mutate, "!**/*.generated.ts"],
    mutator: { excludedMutations: ["StringLiteral"] },
    inPlace: true,
    disableTypeChecks: false,
    // Each new worker loads the code again, which takes a tenth of the time if it is compiled.
    buildCommand: "tsc -b src --noCheck",
    // A timeout counts as a detected fault, so a busy machine must not cause one.
    timeoutMS: 15_000,
    timeoutFactor: 3,
    dryRunTimeoutMinutes: 20,
    reporters: ["clear-text", "progress-append-only", "html", "json"],
    clearTextReporter: { logTests: false, reportTests: false },
    htmlReporter: { fileName: `${REPORT}.html` },
    jsonReporter: { fileName: `${REPORT}.json` },
    incrementalFile: `${REPORT}-incremental.json`,
  };
  writeFileSync(join(folder, "stryker.config.json"), JSON.stringify(stryker));
}

const strykerFlags = process.argv.slice(2).filter((argument) => argument.startsWith("--"));
const [paths, ...tests] = process.argv.slice(2).filter((argument) => !strykerFlags.includes(argument));
if (paths === undefined) fail("Name a file or folder, as in: npm run test:mutation -- src/features/definition");
const mutate = paths.split(",").map((path) => patternOf(path, "src", "*.ts"));
const feature = mutate[0]
  .split("/")
  .slice(1, -1)
  .filter((part) => part !== "**")
  .slice(0, 2);
const include = (tests.length > 0 ? tests : [join("test/unit", ...feature)]).map((path) =>
  patternOf(path, "test/unit", "*.test.ts"),
);

installStryker();
const folder = mkdtempSync(join(tmpdir(), "echomq-mutation-"));
// Ctrl+C also reaches Stryker. This process stays to remove the copy.
process.on("SIGINT", () => {});
try {
  copyCheckout(folder);
  writeConfigs(folder, mutate, include);
  const env = { ...process.env, ECHOMQ_BUILT: "1" };
  const command = [STRYKER, "run", ...strykerFlags];
  process.exitCode = spawnSync(process.execPath, command, { cwd: folder, stdio: "inherit", env }).status ?? 1;
} finally {
  rmSync(folder, { recursive: true, force: true });
}
