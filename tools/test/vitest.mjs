/**
 * Runs Vitest and counts the results from the report of `reporter.mjs`.
 *
 * A file that fails to load counts as one failure. So does a run that fails without a failed test.
 */

import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { startTiming } from "./timing.mjs";

const REPORTER = fileURLToPath(new URL("reporter.mjs", import.meta.url));
const PROGRESS_REPORTER = fileURLToPath(new URL("progress-reporter.mjs", import.meta.url));

/** The tests create many short-lived objects, so a larger young generation saves garbage collections. */
const YOUNG_HEAP = "--max-semi-space-size=64";

/** The default time limits, which end a hung run. */
const QUICK_RUN_MS = 900_000;
const LONG_RUN_MS = 10_800_000;

/**
 * Resolves to the counts of passed, failed and skipped tests, with the names of the last two. A test that lacks a
 * prerequisite is in `missing` instead, by the name of that.
 *
 * `filters` select files. `tagsFilter` is `slow` or `!slow`, and the tests that it excludes count only in `leftOut`.
 * `env` adds environment variables. A long run prints its slowest files, as any does with `ECHOMQ_TIMES=1`.
 */
export async function runVitest({ root, isLong, filters = [], tagsFilter, env = {}, limitMs }) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-report-"));
  const report = join(folder, "report.json");
  try {
    const timing = startTiming(env.ECHOMQ_PART ?? "tests");
    const code = await run({ root, isLong, report, filters, tagsFilter, env, limitMs });
    const results = read(report);
    if (isLong || process.env.ECHOMQ_TIMES === "1") console.log(timing(results?.files ?? []).join("\n"));
    return count(results, code);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function run({ root, isLong, report, filters, tagsFilter, env, limitMs = isLong ? LONG_RUN_MS : QUICK_RUN_MS }) {
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const flags = isLong
    ? [`--execArgv=${YOUNG_HEAP}`, "--passWithNoTests", "--reporter=default"]
    : ["--reporter=minimal", `--reporter=${PROGRESS_REPORTER}`];
  if (tagsFilter !== undefined) flags.push(`--tagsFilter=${tagsFilter}`);
  const args = [YOUNG_HEAP, vitest, "run", ...flags, `--reporter=${REPORTER}`, "--silent=passed-only", ...filters];
  return new Promise((resolve) => {
    const child = spawn(process.execPath, args, {
      cwd: root,
      stdio: ["ignore", "inherit", "pipe"],
      env: { ...process.env, ECHOMQ_BUILT: "1", ECHOMQ_LONG: isLong ? "1" : "", ECHOMQ_REPORT: report, ...env },
    });
    // Tests provoke warnings on purpose, so standard error is shown only if the run fails.
    const errors = [];
    child.stderr.on("data", (chunk) => errors.push(chunk));
    const timer = setTimeout(() => {
      console.log(`FAIL vitest: ended after ${limitMs / 1000} s without a result`);
      child.kill("SIGKILL");
    }, limitMs);
    child.once("error", () => resolve(1));
    child.once("close", (code) => {
      clearTimeout(timer);
      if (code !== 0) process.stderr.write(Buffer.concat(errors));
      resolve(code ?? 1);
    });
  });
}

function read(report) {
  try {
    return JSON.parse(readFileSync(report, "utf8"));
  } catch {
    return undefined;
  }
}

function count(report, code) {
  const {
    passed = 0,
    leftOut = 0,
    failures = ["vitest: no report"],
    skips = [],
    missing = [],
    reached = [],
  } = report ?? {};
  if (failures.length === 0 && code !== 0) failures.push(`vitest: exit code ${code} without a failed test`);
  const skipped = skips.length + missing.length;
  return { passed, failed: failures.length, skipped, leftOut, failures, skips, missing, reached };
}
