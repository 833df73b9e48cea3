/** Outside a project that has EchoMQ, a package runner downloads and runs whichever package has that name. */

import { expect, it } from "vitest";
import { readText, trackedFiles } from "../tidy/repository.ts";

const DOWNLOADS = /\b(?:npx|pnpx|bunx|npm (?:exec|x)|(?:pnpm|yarn) dlx)\s+(?:(?!--no\s)-\S+\s+)*echomq\b/g;

it("no page runs echomq in a way that could download it", () => {
  const pages = trackedFiles().filter((path) => /\.(?:md|ya?ml|sh|txt)$|Dockerfile$|^tools\/rust\/pack/.test(path));
  expect(pages).toContain("docs/guide/workflow-versions.md");
  expect(
    pages.flatMap(
      (page) =>
        readText(page)
          .match(DOWNLOADS)
          ?.map((text) => `${page}: ${text}`) ?? [],
    ),
  ).toEqual([]);
});
