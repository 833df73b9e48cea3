/** The Vitest runner of the quick suite. It skips the tests for which this machine lacks a prerequisite. */

import { type RunnerTask, type RunnerTestSuite, TestRunner } from "vitest";
import { missingPrerequisite } from "../../../tools/test/prerequisites.ts";

/* oxlint-disable import/no-default-export -- Vitest loads the default export */
// biome-ignore lint/style/noDefaultExport: Vitest loads the default export
export default class SkippingRunner extends TestRunner {
  /** Sees an error from loading a file. */
  override async onBeforeRunSuite(suite: RunnerTestSuite): Promise<void> {
    skipIfMissing(suite);
    await super.onBeforeRunSuite(suite);
  }

  /** Sees an error from `beforeAll`. */
  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    if (suite.tasks.every((task) => task.mode === "skip")) skipIfMissing(suite);
    await super.onAfterRunSuite(suite);
  }

  /** Sees an error from a test or `beforeEach`. */
  override onAfterRunTask(test: RunnerTask): void {
    skipIfMissing(test);
    super.onAfterRunTask(test);
  }
}

/** Only the first error counts, because clean-up often fails too when its server never started. */
function skipIfMissing(task: RunnerTask): void {
  const missing = missingPrerequisite(task.result?.errors?.[0]?.message ?? "");
  if (missing === undefined) return;
  task.mode = "skip";
  task.result = { state: "skip", note: `needs ${missing}` };
  // The reporter counts the skips by this name.
  Object.assign(task.meta, { missing });
}
