/**
 * A Vitest reporter that writes a run's counts, failures and durations to the file in `ECHOMQ_REPORT`.
 *
 * Vitest's JSON report has only the message of a failed assertion, which shortens the compared values to 40 characters.
 */

import { writeFileSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";

/* oxlint-disable import/no-default-export -- Vitest loads the default export */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export
export default class Reporter {
  onTestRunEnd(files, unhandledErrors) {
    const report = { passed: 0, failures: [], skips: [], missing: [], files: [] };
    for (const file of files) {
      const nameOf = ({ fullName }) => `${file.relativeModuleId} > ${fullName}`;
      const { collectDuration, duration } = file.diagnostic();
      report.files.push({ name: file.relativeModuleId, ms: collectDuration + duration });
      const failuresBefore = report.failures.length;
      for (const test of file.children.allTests()) {
        const { state, errors = [] } = test.result();
        if (state === "passed") report.passed += 1;
        else if (state === "failed") report.failures.push(`${nameOf(test)}: ${describe(errors)}`);
        else if (missingOf(test) === undefined) report.skips.push(nameOf(test));
        else report.missing.push(missingOf(test));
      }
      // A file that needs its prerequisite in order to load has no tests, and counts as one.
      if (file.children.size === 0 && missingOf(file) !== undefined) report.missing.push(missingOf(file));
      // A file can also fail while it loads, or in a hook.
      const errors = [file, ...file.children.allSuites()].flatMap((suite) => suite.errors());
      if (file.state() === "failed" && report.failures.length === failuresBefore) {
        report.failures.push(`${file.relativeModuleId}: ${describe(errors) || "could not be run"}`);
      }
    }
    for (const error of unhandledErrors) {
      report.failures.push(`unhandled error in ${error.VITEST_TEST_PATH ?? "a test"}: ${describe([error])}`);
    }
    writeFileSync(process.env.ECHOMQ_REPORT, JSON.stringify(report));
  }
}

/** The prerequisite for which a test, or a suite around it, was skipped. */
function missingOf(task) {
  return task === undefined ? undefined : (task.meta().missing ?? missingOf(task.parent));
}

/** One line with each error's message, its place in the tests, and the values that differ. */
function describe(errors) {
  const texts = errors.map(({ name = "Error", message, stack = "", diff = "" }) => {
    const [place = ""] = /\btest\/[^\s()]+:\d+/.exec(stack.replace(message, "")) ?? [];
    const lines = stripVTControlCharacters(diff).split("\n");
    // A diff of two objects also has their equal lines, which could crowd out the others.
    const isLineDiff = lines[0] === "- Expected";
    const values = isLineDiff ? lines.slice(2).filter((line) => /^[-+]/.test(line)) : lines;
    return `${name} at ${place || "an unknown place"}: ${message} ${values.join(" ")}`;
  });
  return stripVTControlCharacters(texts.join(" ")).replaceAll(/\s+/g, " ").trim();
}
