/**
 * `npm run test:mutation -- PATH [TESTS…]`: lets Stryker change the source in PATH, one place at a time, and lists the
 * changes that no test notices. String literals are left alone, because most are message texts.
 *
 * PATH is a file or folder in `src/`, or several with commas between them. `FILE:10-20` selects lines. TESTS are files
 * or folders of the quick suite, by default the unit tests of the first path's feature.
 *
 * With `--sample=COUNT`, it tries that many random mutants of the hand-written source, and `--seed=TEXT` draws another
 * sample. PATH is then all of `src/` by default, and TESTS are `SAMPLE_TESTS`.
 *
 * Without it, other flags go to Stryker, written as `--name` or `--name=value`. With `--incremental`, it keeps the
 * previous result of each mutant whose code and tests have not changed.
 *
 * Stryker rewrites the source while it runs, so it gets a temporary copy of the checkout.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { plantSample } from "./sample.mjs";

const root = fileURLToPath(new URL("../..", import.meta.url));

const VERSION = "10.3.0";
const PREFIX = join(root, `node_modules/.cache/echomq/stryker-${VERSION}`);
const STRYKER = join(PREFIX, "node_modules/@stryker-mutator/core/bin/stryker.js");
const REPORT = join(root, "coverage/mutation");
const excludedMutations = ["StringLiteral"];

/** The quick tests of behaviour. Those in `test/project` would notice a changed text, whatever it does. */
const SAMPLE_TESTS = ["test/unit", "test/servers", "test/ecosystem", "test/checkers"];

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

function handWritten(patterns) {
  const args = ["ls-files", "-z", ...patterns.map((each) => `:(glob)${each}`)];
  const listed = execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0").slice(0, -1);
  const found = listed.filter((path) => !path.endsWith(".generated.ts"));
  return found.length > 0 ? found : fail("A sample needs whole files of hand-written source");
}

function copyCheckout(folder) {
  const args = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
  for (const path of execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0"))
    if (path !== "" && existsSync(join(root, path))) cpSync(join(root, path), join(folder, path));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
}

function writeVitestConfig(folder, include) {
  const test = { include, globalSetup: [], typecheck: { enabled: false } };
  const vitest = `export default { ...base, test: { ...base.test, ...${JSON.stringify(test)} } };`;
  writeFileSync(join(folder, "vitest.mutation.ts"), `import base from "./vitest.config.ts";\n${vitest}\n`);
}

/** Runs a Node.js program in the copy, and returns its exit code. */
function runIn(folder, command) {
  const env = { ...process.env, ECHOMQ_BUILT: "1" };
  return spawnSync(process.execPath, command, { cwd: folder, stdio: "inherit", env }).status ?? 1;
}

function runStryker(folder, mutate, flags) {
  const stryker = {
    plugins: [join(folder, "tools/mutation/stryker-plugin.mjs")],
    testRunner: "resident-vitest",
    mutate: [...mutate, "!**/*.generated.ts"],
    mutator: { excludedMutations },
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
  return runIn(folder, [STRYKER, "run", ...flags]);
}

/** Some tests load the bundled package or the dashboard, so a sample needs the whole build. */
function build(folder) {
  const compile = ["node_modules/typescript/bin/tsc", "-b", "src", "--noCheck"];
  for (const command of [compile, ["tools/package/build-ui.mjs"], ["tools/package/build.mjs"]])
    if (runIn(folder, command) !== 0) throw new Error(`${command[0]} failed`);
}

const flags = process.argv.slice(2).filter((argument) => argument.startsWith("--"));
const flagValue = (name) => flags.findLast((flag) => flag.split("=")[0] === name)?.slice(name.length + 1);
const [size, seed = "1"] = [flagValue("--sample"), flagValue("--seed")];
if (size !== undefined && !/^[1-9]\d*$/.test(size)) fail("Give the sample's size, as in --sample=150");
if (seed === "") fail("Give the seed, as in --seed=2");
const unknown = size && flags.find((flag) => !/^--(?:sample|seed)=/.test(flag));
if (unknown) fail(`A sample runs one test at a time and takes only --seed, not ${unknown}`);
const [paths = size && "src", ...tests] = process.argv.slice(2).filter((argument) => !flags.includes(argument));
if (paths === undefined) fail("Name a file or folder, as in: npm run test:mutation -- src/features/definition");
const mutate = paths.split(",").map((path) => patternOf(path, "src", "*.ts"));
const feature = mutate[0]
  .split("/")
  .slice(1, -1)
  .filter((part) => part !== "**")
  .slice(0, 2);
const defaultTests = size === undefined ? [join("test/unit", ...feature)] : SAMPLE_TESTS;
const include = (tests.length > 0 ? tests : defaultTests).map((path) => patternOf(path, "test/unit", "*.test.ts"));

installStryker();
const sources = size && handWritten(mutate);
const folder = mkdtempSync(join(tmpdir(), "echomq-mutation-"));
// Ctrl+C also reaches Stryker. This process stays to remove the copy.
process.on("SIGINT", () => {});
let canContinue = false;
try {
  copyCheckout(folder);
  writeVitestConfig(folder, include);
  if (size === undefined) process.exitCode = runStryker(folder, mutate, flags);
  else {
    await plantSample(sources, { folder, prefix: PREFIX, size: Number(size), seed, excludedMutations });
    build(folder);
    const program = join(folder, "tools/mutation/run-sample.mjs");
    console.log(`If this run is interrupted, its folder stays. Continue with: node ${program}`);
    process.exitCode = runIn(folder, [program]);
    canContinue = process.exitCode !== 0;
  }
} finally {
  if (!canContinue) rmSync(folder, { recursive: true, force: true });
}
