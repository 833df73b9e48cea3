/**
 * Runs Vitest and counts the results from its JSON report.
 *
 * A file that fails to load counts as one failure. So does a run that fails without a failed test.
 */

import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";

/** Time limits that end a hung run. They are below the limits in `.ci/run`, so that the failure is still reported. */
const RUN_MS = 900_000;
const LONG_RUN_MS = 4_300_000;
const STRESS_RUN_MS = 10_800_000;

/** The maximum length of a failure reason, in characters. */
const REASON_MAX = 500;

/**
 * Resolves to the counts of passed, failed and skipped tests, with the names of the last two. `files` restricts the
 * run, and `env` adds environment variables.
 */
export async function runVitest({ root, isLong, files = [], env = {} }) {
  const folder = mkdtempSync(join(tmpdir(), "echomq-report-"));
  const report = join(folder, "report.json");
  try {
    const code = await run({ root, isLong, report, files, env });
    return count(read(report), { root, code });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function run({ root, isLong, report, files, env }) {
  const vitest = join(root, "node_modules", "vitest", "vitest.mjs");
  const reporters = [`--reporter=${isLong ? "default" : "minimal"}`, "--reporter=json", "--silent=passed-only"];
  const args = [vitest, "run", ...reporters, `--outputFile.json=${report}`, ...files];
  return new Promise((resolve) => {
    const child = spawn(process.execPath, isLong ? [...args, "--passWithNoTests"] : args, {
      cwd: root,
      stdio: ["ignore", "inherit", "pipe"],
      env: { ...process.env, ECHOMQ_LONG: isLong ? "1" : "", ...env },
    });
    // Tests provoke warnings on purpose, so standard error is shown only if the run fails.
    const errors = [];
    child.stderr.on("data", (chunk) => errors.push(chunk));
    const longMs = env.ECHOMQ_STRESS === "1" ? STRESS_RUN_MS : LONG_RUN_MS;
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

function count(report, { root, code }) {
  if (report === undefined) return { passed: 0, failed: 1, skipped: 0, failures: ["vitest: no report"], skips: [] };
  const named = (status) =>
    report.testResults.flatMap((file) =>
      file.assertionResults
        .filter((test) => status.includes(test.status))
        .map((test) => [relative(root, file.name), ...test.ancestorTitles, test.title].join(" > ") + reason(test)),
    );
  const failures = named(["failed"]);
  const broken = report.testResults.filter(
    (file) => file.status === "failed" && !file.assertionResults.some((test) => test.status === "failed"),
  );
  for (const file of broken) failures.push(`${relative(root, file.name)}: ${file.message || "could not be run"}`);
  if (failures.length === 0 && code !== 0) failures.push(`vitest: exit code ${code} without a failed test`);
  return {
    passed: report.numPassedTests,
    failed: failures.length,
    skipped: report.numPendingTests + report.numTodoTests,
    failures,
    skips: named(["skipped", "pending", "todo"]),
  };
}

/** Shortens a failure message to one line, because a truncated log keeps only its end. */
function reason({ failureMessages = [] }) {
  const text = failureMessages.join(" ").replaceAll(/\s+/g, " ").trim();
  return text === "" ? "" : `: ${text.slice(0, REASON_MAX)}`;
}
