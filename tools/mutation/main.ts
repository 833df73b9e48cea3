/**
 * `npm run test:mutation -- [PATH [TESTS…]]`: changes the source, one place at a time, and lists the changes that no
 * test notices.
 *
 * PATH is a file or folder in `src/`, or several with commas between them. TESTS are files or folders of the quick
 * suite.
 *
 * - `--since=REV` tries the mutants in the lines changed since that commit, including uncommitted changes. It ends
 *   within `--minutes` (default: 10), and takes a random sample if they do not all fit.
 * - `--sample=COUNT` tries that many random mutants, and `--seed=TEXT` draws another sample.
 *
 * With either, PATH is all of `src/` by default, and TESTS are `SAMPLE_TESTS`.
 *
 * Without them, Stryker tries every mutant in PATH, where `FILE:10-20` selects lines. TESTS are then the unit tests of
 * the first path's feature by default. Other flags go to Stryker, written as `--name` or `--name=value`. With
 * `--incremental`, it keeps the previous result of each mutant whose code and tests have not changed.
 *
 * The source is rewritten during a run, so that happens in a temporary copy of the checkout.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { messageOf } from "../server/error-text.ts";
import { nearestTests } from "../test/nearest-tests.ts";
import { type Changes, changesSince, isChanged } from "./changes.ts";
import { type Options, optionsOf, type SampleFlags } from "./options.ts";
import { EXCLUDED_MUTATIONS, type Mutant, PLAN_FILE, plantSample, type SamplePlan } from "./sample.ts";
import { nearFiles } from "./test-order.ts";

const root = join(import.meta.dirname, "../..");

const VERSION = "10.3.0";
const PREFIX = join(root, `node_modules/.cache/echomq/stryker-${VERSION}`);
const STRYKER = join(PREFIX, "node_modules/@stryker-mutator/core/bin/stryker.js");
const REPORT = join(root, "coverage/mutation");

/** The part of a time limit that is kept for the report, and for removing the copy. */
const CLEAN_UP_MS = 10_000;

/** The quick tests of behaviour. Those in `test/project` would notice a changed text, whatever it does. */
const SAMPLE_TESTS = ["test/unit", "test/servers", "test/ecosystem", "test/checkers"];

function installStryker(): void {
  const stamp = join(PREFIX, "installed");
  if (existsSync(stamp)) return;
  const flags = ["--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier"];
  execFileSync("npm", ["install", `--prefix=${PREFIX}`, ...flags, `@stryker-mutator/core@${VERSION}`], {
    stdio: "inherit",
  });
  writeFileSync(stamp, "");
}

/** Returns a pattern relative to the root. The path may leave out `base`, and a folder stands for its `files`. */
function patternOf(argument: string, base: string, files: string): string {
  const [, path = "", lines = ""] = /^(.*?)(:[\d:]+-[\d:]+)?$/.exec(argument) ?? [];
  const found = [resolve(root, path), resolve(root, base, path)].find((each) => existsSync(each));
  if (found === undefined || relative(root, found).startsWith("..")) fail(`${path} is not in this checkout`);
  return relative(root, found) + (statSync(found).isDirectory() ? `/**/${files}` : lines);
}

function fail(message: string): never {
  console.error(message);
  process.exit(2);
}

/** The files that are or will be committed, or those of them that match the patterns. */
function filesOf(patterns: readonly string[] = []): string[] {
  const args = [
    "ls-files",
    "-z",
    "--cached",
    "--others",
    "--exclude-standard",
    ...patterns.map((each) => `:(glob)${each}`),
  ];
  const listed = execFileSync("git", args, { cwd: root, encoding: "utf8" }).split("\0").slice(0, -1);
  return listed.filter((path) => existsSync(join(root, path)));
}

function handWritten(patterns: readonly string[]): string[] {
  return filesOf(patterns).filter((path) => !path.endsWith(".generated.ts"));
}

function copyCheckout(folder: string): void {
  for (const path of filesOf()) cpSync(join(root, path), join(folder, path));
  symlinkSync(join(root, "node_modules"), join(folder, "node_modules"));
}

function writeVitestConfig(folder: string, include: readonly string[]): void {
  const test = { include, globalSetup: [], typecheck: { enabled: false } };
  const vitest = `export default { ...base, test: { ...base.test, ...${JSON.stringify(test)} } };`;
  writeFileSync(join(folder, "vitest.mutation.ts"), `import base from "./vitest.config.ts";\n${vitest}\n`);
}

/** Runs a Node.js program in the copy, and returns its exit code. */
function runIn(folder: string, command: readonly string[]): number {
  const env = { ...process.env, ECHOMQ_BUILT: "1" };
  return spawnSync(process.execPath, command, { cwd: folder, stdio: "inherit", env }).status ?? 1;
}

function runStryker(folder: string, mutate: readonly string[], flags: readonly string[]): number {
  const stryker = {
    plugins: [join(folder, "tools/mutation/stryker-plugin.mjs")],
    testRunner: "resident-vitest",
    mutate: [...mutate, "!**/*.generated.ts"],
    mutator: { excludedMutations: EXCLUDED_MUTATIONS },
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
function build(folder: string): void {
  const compile = ["node_modules/typescript/bin/tsc", "-b", "src", "--noCheck"];
  for (const command of [compile, ["tools/package/build-ui.mjs"], ["tools/package/build.mjs"]])
    if (runIn(folder, command) !== 0) throw new Error(`${command[0]} failed`);
}

function readOptions(): Options {
  try {
    return optionsOf(process.argv.slice(2));
  } catch (error) {
    return fail(messageOf(error));
  }
}

function readChanges(commit: string): Changes {
  try {
    return changesSince(root, commit);
  } catch {
    // Git has printed the reason.
    return fail(`Cannot list the changes since ${commit}`);
  }
}

/** Plants a sample in the copy and tries it. Returns the exit code. */
async function runSample(folder: string, { size, seed, minutes }: SampleFlags): Promise<number> {
  const sources = handWritten(mutate).filter((path) => changes?.has(path) ?? true);
  const isWanted = (mutant: Mutant) => changes === undefined || isChanged(mutant, changes);
  const drawn = await plantSample(sources, { folder, prefix: PREFIX, size, seed, isWanted });
  console.log(`Planted ${drawn.mutants.length} of the ${drawn.total} mutants in ${sources.length} source files`);
  if (drawn.total === 0) return 0;
  const changedFiles = [...(changes?.keys() ?? [])];
  const plan: SamplePlan = {
    ...drawn,
    changedFiles,
    nearFiles: nearFiles(drawn.mutants, changedFiles, nearestTests(root, filesOf())),
    endsAt: minutes === undefined ? undefined : performance.timeOrigin + minutes * 60_000 - CLEAN_UP_MS,
  };
  writeFileSync(join(folder, PLAN_FILE), JSON.stringify(plan));
  build(folder);
  const program = join(folder, "tools/mutation/run-sample.ts");
  if (minutes === undefined)
    console.log(`If this run is interrupted, its folder stays. Continue with: node ${program}`);
  const status = runIn(folder, [program]);
  canContinue = status !== 0 && minutes === undefined;
  return status;
}

const { paths, tests, sample, strykerFlags } = readOptions();
const mutate = paths.map((path) => patternOf(path, "src", "*.ts"));
const feature = (mutate[0] ?? "")
  .split("/")
  .slice(1, -1)
  .filter((part) => part !== "**")
  .slice(0, 2);
const defaultTests = sample === undefined ? [join("test/unit", ...feature)] : SAMPLE_TESTS;
const include = (tests.length > 0 ? tests : defaultTests).map((path) => patternOf(path, "test/unit", "*.test.ts"));
const changes = sample?.since === undefined ? undefined : readChanges(sample.since);
if (sample !== undefined && handWritten(mutate).length === 0) fail("A sample needs whole files of hand-written source");

installStryker();
const folder = mkdtempSync(join(tmpdir(), "echomq-mutation-"));
// Ctrl+C also reaches Stryker. This process stays to remove the copy.
process.on("SIGINT", () => {});
let canContinue = false;
try {
  copyCheckout(folder);
  writeVitestConfig(folder, include);
  process.exitCode = sample === undefined ? runStryker(folder, mutate, strykerFlags) : await runSample(folder, sample);
} finally {
  if (!canContinue) rmSync(folder, { recursive: true, force: true });
}
