/** The manual and the reference stay short enough to read. The generated API pages do not count. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

function wordCount(paths: RegExp): number {
  const pages = trackedFiles().filter((path) => paths.test(path));
  return pages.flatMap((page) => readText(page).match(/\S+/g) ?? []).length;
}

it("the manual has at most 53,000 words", () => {
  expect(wordCount(/^docs\/(?!reference\/|protocol\/|internals\/).*\.md$/)).toBeLessThanOrEqual(53_000);
});

it("the reference has at most 65,400 words", () => {
  expect(wordCount(/^docs\/reference\/(?!api\/).*\.md$/)).toBeLessThanOrEqual(65_400);
});
