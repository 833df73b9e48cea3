/** The reading paths in the manual's index. `link.test.ts` checks that their pages exist. */

import { posix } from "node:path";
import { describe, expect, it } from "vitest";
import { readText } from "../tidy/repository.ts";

const [, SECTION = ""] = readText("docs/README.md").split(/^## /m);

const PATHS = SECTION.split(/^### /m)
  .slice(1)
  .map((text) => {
    const items = text.match(/(?<=^\d+\. ).*/gm) ?? [];
    const pages = items.map((item) => posix.join("docs", /\]\((.+?)\)/.exec(item)![1]!));
    return { title: text.split("\n")[0], items, pages };
  });

it("there is a path for each of five applications", () => {
  expect(PATHS.map(({ title }) => title)).toEqual([
    "Jobs for several tenants",
    "An integration backend",
    "Money and approvals",
    "A workflow with Python jobs",
    "An AI agent",
  ]);
});

it("the cheat sheet, which is for look-up, is on no path", () => {
  expect(SECTION).not.toContain("cheat-sheet.md");
});

describe.each(PATHS)("$title", ({ items, pages }) => {
  it("leads from the tutorial to production", () => {
    expect([pages[0], pages.at(-1)]).toEqual(["docs/start/getting-started.md", "docs/operate/going-to-production.md"]);
  });

  it("has at most ten pages, and lists none twice", () => {
    expect(pages.length).toBeLessThanOrEqual(10);
    expect([...new Set(pages)]).toEqual(pages);
  });

  it("names only whole pages", () => {
    expect(items.filter((item) => !/^\[.+\]\([^#]+\.md\)(?:, [^[]+)?$/.test(item))).toEqual([]);
  });
});
