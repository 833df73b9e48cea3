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

/** The tests create many short-lived objects, so a larger young generation saves garbage collections. */
const YOUNG_HEAP = "--max-semi-space-size=64";

/** Time limits that end a hung run. They are below the limits in `.ci/run`, so that the failure is still reported. */
const RUN_MS = 900_000;
const PART_MS = 3_300_000;
const WHOLE_RUN_MS = 10_800_000;

/**
 * Resolves to the counts of passed, failed and skipped tests, with the names of the last two. A test that lacks a
 * prerequisite is in `missing` instead, by the name of that. `filters` restrict the run, and `env` adds environment
 * variables. A long run prints its slowest files, as any does with `ECHOMQ_TIMES=1`.
 */
export async function runVitest({ root, isLong, filters = [], env = {} }) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-report-"));
  const report = join(folder, "report.json");
  try {
    const timing = startTiming(env.ECHOMQ_PART ?? "tests");
    const code = await run({ root, isLong, report, filters, env });
    const results = read(report);
    if (isLong || process.env.ECHOMQ_TIMES === "1") console.log(timing(results?.files ?? []).join("\n"));
    return count(results, code);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function run({ root, isLong, report, filters, env }) {
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const reporters = [`--reporter=${isLong ? "default" : "minimal"}`, `--reporter=${REPORTER}`, "--silent=passed-only"];
  const args = [YOUNG_HEAP, vitest, "run", ...(isLong ? [`--execArgv=${YOUNG_HEAP}`] : []), ...reporters, ...filters];
  return new Promise((resolve) => {
    const child = spawn(process.execPath, isLong ? [...args, "--passWithNoTests"] : args, {
      cwd: root,
      stdio: ["ignore", "inherit", "pipe"],
      env: { ...process.env, ECHOMQ_BUILT: "1", ECHOMQ_LONG: isLong ? "1" : "", ECHOMQ_REPORT: report, ...env },
    });
    // Tests provoke warnings on purpose, so standard error is shown only if the run fails.
    const errors = [];
    child.stderr.on("data", (chunk) => errors.push(chunk));
    const longMs = env.ECHOMQ_PART === undefined ? WHOLE_RUN_MS : PART_MS;
    const limit = isLong ? longMs : RUN_MS;
    const timer = setTimeout(() => {
      console.log(`FAIL vitest: ended after ${limit / 1000} s without a result`);
      child.kill("SIGKILL");
    }, limit);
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
  const { passed, failures, skips, missing = [] } = report ?? { passed: 0, failures: ["vitest: no report"], skips: [] };
  if (failures.length === 0 && code !== 0) failures.push(`vitest: exit code ${code} without a failed test`);
  return { passed, failed: failures.length, skipped: skips.length + missing.length, failures, skips, missing };
}
