/** Every recipe and example has a fault check, or a reason why it has none. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../../tidy/repository.ts";
import { EXAMPLE_CHECKS } from "./example-checks.ts";
import { RECIPE_CHECKS } from "./recipe-checks.ts";

/** The samples whose checks need more than fakes, with their test files. */
const CHECKED_IN: Readonly<Record<string, string>> = {
  "docs/recipes/agent.md": "docs/recipes/agent.md", // agent.long.test.ts runs it.
  "docs/recipes/billing.md": "examples/billing/check.mjs",
  "docs/recipes/document-pipeline.md": "examples/document-pipeline/check.mjs",
  "docs/recipes/stripe.md": "test/ecosystem/providers/stripe.long.test.ts",
  "examples/billing": "examples/billing/check.mjs",
  "examples/document-pipeline": "examples/document-pipeline/check.mjs",
  "examples/project": "examples/project/test/faults.test.ts",
};

const NO_EFFECT = "Its handlers call no service: they only compute, wait or log.";
const NO_HANDLER = "It shows no handler.";

const UNCHECKED: Readonly<Record<string, string>> = {
  "docs/recipes/alerts.md": NO_HANDLER,
  "docs/recipes/erase-a-user.md": NO_HANDLER,
  "docs/recipes/error-reports.md": "It reports from listeners, and says that a crash can lose a report.",
  "docs/recipes/job-limits.md": NO_EFFECT,
  "docs/recipes/kubernetes.md": NO_EFFECT,
  "docs/recipes/nextjs.md": NO_HANDLER,
  "docs/recipes/object-storage.md": "Its codec uploads, not its handler, and an object is named after its content.",
  "docs/recipes/step-metrics.md": NO_HANDLER,
  "examples/bulk-and-shutdown.mjs": NO_EFFECT,
  "examples/encrypted-payloads.mjs": NO_EFFECT,
  "examples/first-job.mjs": NO_EFFECT,
  "examples/flow.mjs": NO_EFFECT,
  "examples/live-output": NO_EFFECT,
  "examples/nestjs": NO_EFFECT,
  "examples/retries.mjs": NO_EFFECT,
  "examples/sandbox": NO_EFFECT,
  "examples/virtual-time.mjs": NO_EFFECT,
};

it("each recipe and example is either checked or listed with a reason", () => {
  const samples = trackedFiles().flatMap((path) => /^(?:docs\/recipes|examples)\/(?!README)[^/]+/.exec(path) ?? []);
  const checked = new Set([...RECIPE_CHECKS, ...EXAMPLE_CHECKS].map(({ path }) => path));
  const listed = [...checked, ...Object.keys(CHECKED_IN), ...Object.keys(UNCHECKED)];
  expect(listed.sort()).toEqual([...new Set(samples)].sort());
});

it.each(Object.entries(CHECKED_IN))("%s is checked in %s", (_sample, file) => {
  expect(readText(file)).toContain("checkFaults(");
});
