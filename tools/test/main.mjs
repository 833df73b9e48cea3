/**
 * Runs `npm test`, or the suite that `--suite` names. `plan.ts` lists the suites.
 *
 * Every step runs even if an earlier one fails. Each step and each test counts once in the last line,
 * `N passed, N failed[, N skipped]`. A folder or `--shard=2/6` selects test files, and `--only=name,name` selects
 * steps.
 */

import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { lackOfInstall } from "./install.mjs";
import { runNativeSteps } from "./native.mjs";
import { planOf } from "./plan.ts";
import { describeMissing, missingPrerequisite } from "./prerequisites.ts";
import { runVitest } from "./vitest.mjs";

const root = join(dirname(fileURLToPath(import.meta.url)), "..", "..");

/** The time limit for a step other than a test run. It only catches hangs: steps share the cores with cargo. */
const STEP_MS = 900_000;

/** The maximum number of names listed per category in the summary. */
const LISTED_MAX = 20;

/** The characters that the listed failures share, because a truncated log may keep only its last 8 KB. */
const FAILURES_LENGTH_MAX = 6000;

const bin = (name) => join(root, "node_modules", ...name.split("/"));

const plan = readPlan();

/** Only the long suite uses Redis, so `npm test` saves that download. */
const SERVER_FLAGS = plan.isLong ? [] : ["--no-redis"];

/** Each step's name, description, and Node.js program with arguments. */
const STEPS = [
  ["server", "a Valkey server is available", "tools/server/find-server.ts", ...SERVER_FLAGS],
  ["build", "the package compiles", bin("typescript/bin/tsc"), "-b"],
  ["build", "the dashboard bundles", "tools/package/build-ui.mjs"],
  ["build", "the package bundles", "tools/package/build.mjs"],
  ["lint", "lint passes", bin("oxlint/bin/oxlint"), "--type-aware", "--deny-warnings"],
  ["format", "files are formatted", bin("@biomejs/biome/bin/biome"), "ci", "--colors=off", "--error-on-warnings", "."],
  ["unused", "no unused file, export or dependency", bin("knip/bin/knip.js"), "--no-progress"],
  ["generated", "generated files are up to date", "tools/generate.mjs", "--check"],
  ["api", "the API reference is up to date", "tools/api/build.mjs", "--check"],
  ["package", "the package is well formed", "tools/test/package.mjs"],
];

const RELEASES = ["releases", "the latest release builds", "tools/test/releases.mjs"];
const RELEASES_LIMIT = { limitMs: 600_000 };

/** The steps of a group run in order. A step that is not listed here runs in the group `other`. */
const GROUPS = { server: "server", build: "build", lint: "style", format: "style" };

/** Ends the process if the packages are not installed, or the command line is wrong. */
function readPlan() {
  try {
    const lack = lackOfInstall(root);
    if (lack === undefined) return planOf(root, process.argv.slice(2));
    console.error(lack);
  } catch (error) {
    console.error(error.message);
  }
  console.log("0 passed, 1 failed");
  return process.exit(1);
}

async function main() {
  const total = { passed: 0, failed: 0, skipped: 0, leftOut: 0, failures: [], skips: [], missing: [] };
  const isWanted = (name) => plan.steps.includes(name);
  const steps = STEPS.filter(([name]) => isWanted(name));
  const native = runNativeSteps({ isWanted, runStep });
  const runGroup = async (group, options) => {
    for (const step of steps) if ((GROUPS[step[0]] ?? "other") === group) add(total, await runStep(step, options));
  };
  // A server may have to be downloaded, and most checks use one core, so independent groups overlap.
  const server = runGroup("server", { lacking: lackingServer });
  await runGroup("build");
  await Promise.all([server, runGroup("style"), runGroup("other")]);
  if (isWanted("releases")) add(total, await runStep(RELEASES, RELEASES_LIMIT));
  await native.built;
  const countBefore = countOf(total);
  for (const run of plan.runs) {
    add(total, await (plan.suite === "explore" ? explore(run) : runVitest(run)));
    // The Rust checks compute too, so they must end before the real-time files start.
    await native.results;
  }
  if (isWanted("vitest") && countOf(total) === countBefore) add(total, failureOf("vitest: no test ran"));
  for (const result of await native.results) add(total, result);
  const lines = total.failed === 0 ? listed("skip", total.skips) : listed("FAIL", shortened(total.failures));
  for (const line of [...lines, ...describeMissing(total.missing)]) console.log(line);
  if (plan.suite === "quick" && isWanted("vitest")) console.log(describeLeftOut(total));
  console.log(closingLine(total));
  return total.failed === 0 ? 0 : 1;
}

/** `npm test` goes on without a server, and does not try the download again. The long suite needs one. */
function lackingServer({ code, output }) {
  if (code === 0 || plan.isLong || missingPrerequisite(output) === undefined) return undefined;
  process.env.ECHOMQ_DOWNLOAD = "off";
  return { passed: 0, failed: 0, skipped: 0, failures: [], skips: [] };
}

/** Runs the randomised tests with a new seed, or the one in the environment, and prints it before and after. */
async function explore(run) {
  const seed = process.env.ECHOMQ_SEED || String(randomInt(2 ** 31));
  const again = `ECHOMQ_SEED=${seed} npm run test:explore reproduces this run`;
  console.log(`running with seed ${seed}; ${again}`);
  const result = await runVitest({ ...run, env: { ...run.env, ECHOMQ_SEED: seed } });
  console.log(`ran with seed ${seed}; ${again}`);
  return result;
}

function countOf({ passed, failed, skipped }) {
  return passed + failed + skipped;
}

function failureOf(text) {
  return { passed: 0, failed: 1, skipped: 0, failures: [text], skips: [] };
}

function add(total, { passed, failed, skipped, leftOut = 0, failures, skips, missing = [] }) {
  total.passed += passed;
  total.failed += failed;
  total.skipped += skipped;
  total.leftOut += leftOut;
  total.failures.push(...failures);
  total.skips.push(...skips);
  total.missing.push(...missing);
}

/** Lists up to {@link LISTED_MAX} names, because their own output has scrolled away by now. */
function listed(word, names) {
  const lines = names.slice(0, LISTED_MAX).map((name) => `${word} ${name}`);
  return names.length > LISTED_MAX ? [...lines, `${word} … and ${names.length - LISTED_MAX} more`] : lines;
}

function shortened(failures) {
  const length = Math.floor(FAILURES_LENGTH_MAX / Math.min(failures.length, LISTED_MAX));
  return failures.map((failure) => failure.slice(0, length));
}

function describeLeftOut({ leftOut }) {
  const slow = `${leftOut} slow ${leftOut === 1 ? "test" : "tests"} (npm run test:slow)`;
  return `Left out: ${slow}, the static checks (npm run check) and the long suite (npm run test:long).`;
}

function closingLine({ passed, failed, skipped }) {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ""}`;
}

/**
 * Runs one step and prints its output only if it fails. The servers found are always printed. `lacking` returns the
 * result for a step whose tools are missing.
 */
async function runStep([name, claim, ...command], { lacking, ...limits } = {}) {
  const start = performance.now();
  const { code, output } = await capture(command, limits);
  const seconds = ((performance.now() - start) / 1000).toFixed(1);
  const isGood = code === 0;
  const lack = lacking?.({ code, output, name, claim });
  const word = isGood ? "ok  " : lack?.failed === 0 ? "skip" : "FAIL";
  console.log(`${word} ${name}: ${claim} (${seconds} s)`);
  if (!isGood || name === "server") console.log(output.trimEnd().replaceAll(/^/gm, "     "));
  if (lack !== undefined) return lack;
  if (isGood) return { passed: 1, failed: 0, skipped: 0, failures: [], skips: [] };
  return failureOf(`${name}: ${claim}`);
}

function capture(command, { limitMs = STEP_MS } = {}) {
  const env = { ...process.env, NO_COLOR: "1", FORCE_COLOR: undefined };
  return new Promise((resolve) => {
    const child = spawn(process.execPath, command, { cwd: root, stdio: ["ignore", "pipe", "pipe"], env });
    let output = "";
    const timer = setTimeout(() => {
      output += `\nended after ${limitMs / 1000} s without a result`;
      child.kill("SIGKILL");
    }, limitMs);
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8");
      stream.on("data", (text) => (output += text));
    }
    child.once("error", (error) => (output += `\n${error.message}`));
    child.once("close", (code) => {
      clearTimeout(timer);
      resolve({ code: code ?? 1, output });
    });
  });
}

process.exitCode = await main();
