/** The hand-written manual stays short enough to finish, and describes the current product. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "../tidy/repository.ts";

const NOT_THE_MANUAL = /^docs\/(?:protocol\/|internals\/|reference\/(?:api\/|cli\.md|errors\.md))/;
const pages = trackedFiles().filter((path) => /^docs\/.+\.md$/.test(path) && !NOT_THE_MANUAL.test(path));

/** Matches "0.6.0" and "before 0.6", but neither "a jitter of 0.5", "127.0.0.1" nor another product's "7.0.70". */
const RELEASE =
  /(?<![\d.-])0\.\d+\.\d+(?!\.?\d)|\b(?:EchoMQ|release|before|since|until|in|(?:worker|client)s? of) 0\.\d|(?<![\d.])0\.\d+ (?:or|and) (?:later|earlier)/i;

const RELEASE_PAGE = "docs/operate/upgrading.md";

/** An index of symptoms, a table of versions and a checklist. */
const WITHOUT_RULES = [
  "docs/guide/troubleshooting.md",
  "docs/operate/compatibility.md",
  "docs/operate/going-to-production.md",
];

it("has at most 90 pages and 90,000 words, code included", () => {
  expect(pages).toContain("docs/guide/steps.md");
  expect(pages.length).toBeLessThanOrEqual(90);
  expect(pages.flatMap((page) => readText(page).match(/\S+/g) ?? []).length).toBeLessThanOrEqual(90_000);
});

it("a topic's page ends with its rules", () => {
  const topics = pages.filter((page) => /^docs\/(?:guide|operate)\//.test(page));
  const lastHeadingOf = (page: string) =>
    readText(page)
      .match(/^## .*/gm)!
      .at(-1);
  expect(topics.filter((page) => lastHeadingOf(page) !== "## Rules")).toEqual(WITHOUT_RULES);
});

it("no page names a release, except the one on upgrading", () => {
  const others = pages.filter((page) => page !== RELEASE_PAGE);
  expect(others.flatMap((page) => hits(page, readText(page), RELEASE))).toEqual([]);
  expect(readText(RELEASE_PAGE)).toMatch(RELEASE);
});
