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
  #tagsFilter;

  onInit({ config }) {
    this.#tagsFilter = config.tagsFilter ?? [];
  }

  onTestRunEnd(files, unhandledErrors) {
    const report = { passed: 0, leftOut: 0, failures: [], skips: [], missing: [], files: [], reached: [] };
    for (const file of files) {
      const { collectDuration, duration } = file.diagnostic();
      report.files.push({ name: file.relativeModuleId, ms: collectDuration + duration });
      report.reached.push(...(file.meta().reached ?? []));
      const failuresBefore = report.failures.length;
      for (const test of file.children.allTests()) this.#count(report, test);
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

  #count(report, test) {
    const name = `${test.module.relativeModuleId} > ${test.fullName}`;
    const { state, errors = [] } = test.result();
    const isLeftOut = this.#tagsFilter.includes(test.tags.includes("slow") ? "!slow" : "slow");
    if (state === "passed") report.passed += 1;
    else if (state === "failed") report.failures.push(`${name}: ${describe(errors)}`);
    else if (isLeftOut) report.leftOut += 1;
    else if (missingOf(test) === undefined) report.skips.push(name);
    else report.missing.push(missingOf(test));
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
