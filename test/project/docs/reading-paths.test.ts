/** The reading paths in the index of the guides. `link.test.ts` checks the anchors of their links. */

import { posix } from "node:path";
import { describe, expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

const [, SECTION = ""] = readText("docs/guide/README.md").split(/^## /m);

const pagesIn = (text: string) =>
  [...text.matchAll(/\]\(([^)#]+)/g)].map(([, link]) => posix.join("docs/guide", link!));

const PATHS = SECTION.split(/^### /m)
  .slice(1)
  .map((text) => {
    const [list = "", later = ""] = text.split("**These can wait");
    const items = list.split(/^\d+\. /m).slice(1);
    return { title: text.split("\n")[0], items, pages: pagesIn(list), later: pagesIn(later) };
  });

it("there is a path for each of three applications", () => {
  expect(PATHS.map(({ title }) => title)).toEqual(["Plain jobs", "An order workflow", "An AI agent"]);
});

it("the cheat sheet, which is for look-up, is on no path", () => {
  expect(pagesIn(SECTION)).not.toContain("docs/start/cheat-sheet.md");
});

describe.each(PATHS)("$title", ({ items, pages, later }) => {
  it("leads from the tutorial to production, through pages that exist", () => {
    expect([pages[0], pages.at(-1)]).toEqual(["docs/start/getting-started.md", "docs/operate/going-to-production.md"]);
    expect(trackedFiles()).toEqual(expect.arrayContaining([...pages, ...later]));
  });

  it("says what can wait, and lists no page twice", () => {
    expect(later).not.toEqual([]);
    expect([...new Set([...pages, ...later])]).toEqual([...pages, ...later]);
  });

  it("stops only at headings that its pages have", () => {
    const stops = items.flatMap((item) => {
      const heading = /to the end of "(.+?)"/.exec(item.replaceAll(/\s+/g, " "))?.[1];
      return heading === undefined ? [] : [{ page: pagesIn(item)[0]!, heading }];
    });
    expect(stops).not.toEqual([]);
    expect(stops.filter(({ page, heading }) => !readText(page).includes(`\n## ${heading}\n`))).toEqual([]);
  });
});
