/** The reference describes the current product. Only the two pages on releases say how earlier ones differ. */

import { expect, it } from "vitest";
import { hits, readText, trackedFiles } from "../tidy/repository.ts";

/** Matches "0.6.0" and "before 0.6", but neither "a jitter of 0.5", "127.0.0.1" nor another product's "7.0.70". */
const RELEASE =
  /(?<![\d.])0\.\d+\.\d+(?!\.?\d)|\b(?:EchoMQ|release|before|since|until|in|(?:worker|client)s? of) 0\.\d|(?<![\d.])0\.\d+ (?:or|and) (?:later|earlier)/i;

const RELEASE_PAGES = ["release-rules", "earlier-releases"].map((name) => `docs/reference/processes/${name}.md`);

it("no rule page names a release, except those on releases", () => {
  const pages = trackedFiles().filter(
    (path) => /^docs\/reference\/(?!api\/).+\.md$/.test(path) && !RELEASE_PAGES.includes(path),
  );
  expect(pages.flatMap((page) => hits(page, readText(page), RELEASE))).toEqual([]);
  for (const page of RELEASE_PAGES) expect(readText(page)).toMatch(RELEASE);
});
