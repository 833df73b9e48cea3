/** The manual stays short enough to read. Exact rules and edge cases belong in the reference, which has no limit. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

it("the manual has at most 53,000 words", () => {
  const pages = trackedFiles().filter((path) => /^docs\/(?!reference\/|protocol\/|internals\/).*\.md$/.test(path));
  expect(pages.flatMap((page) => readText(page).match(/\S+/g) ?? []).length).toBeLessThanOrEqual(53_000);
});
