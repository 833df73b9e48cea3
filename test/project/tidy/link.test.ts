/**
 * Every link of every page leads somewhere: to a file of the repository, and to a heading that it has.
 */

import { existsSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, it } from "vitest";
import { readText, root, trackedFiles } from "./repository.ts";

const pages = trackedFiles().filter((path) => path.endsWith(".md"));
const sources = trackedFiles().filter((path) => /\.(?:tsx?|mjs|json|py|rs|yml)$/.test(path));

/** Text without fenced and inline code, where brackets mean something else. */
function proseOf(page: string): string {
  return readText(page)
    .replaceAll(/^(`{3,}|~{3,})[\s\S]*?^\1/gm, "")
    .replaceAll(/`[^`\n]*`/g, "");
}

/** The anchors of a page's headings, as code hosts make them. */
function anchorsOf(page: string): Set<string> {
  const headings = [...readText(page).matchAll(/^#{1,6} +(.+?) *#*$/gm)].map((match) => match[1] ?? "");
  const named = [...readText(page).matchAll(/<a (?:id|name)="([^"]+)"/g)].map((match) => match[1] ?? "");
  const plain = headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(/\s/g, "-"),
  );
  // A repeated heading gets a numeric suffix.
  const counts = new Map<string, number>();
  const numbered = plain.map((anchor) => {
    const count = counts.get(anchor) ?? 0;
    counts.set(anchor, count + 1);
    return count === 0 ? anchor : `${anchor}-${count}`;
  });
  return new Set([...numbered, ...named]);
}

const anchors = new Map(pages.map((page) => [page, anchorsOf(page)]));

function faultOf(page: string, link: string): string | undefined {
  if (/^(?:[a-z]+:|\/\/)/i.test(link)) return undefined;
  const [target = "", anchor] = link.split("#");
  const path = target === "" ? page : posix.join(posix.dirname(page), decodeURI(target));
  if (!existsSync(join(root, path))) return `${page}: ${link} leads to no file`;
  if (anchor === undefined || anchor === "" || !path.endsWith(".md")) return undefined;
  return anchors.get(path)?.has(anchor) ? undefined : `${page}: ${link} leads to no heading`;
}

it("links in pages resolve", () => {
  const faults = pages.flatMap((page) =>
    [...proseOf(page).matchAll(/\]\(<?([^)\s>]+)>?(?: "[^"]*")?\)/g)].flatMap(
      (match) => faultOf(page, match[1] ?? "") ?? [],
    ),
  );
  expect(faults).toEqual([]);
});

it("pages and headings that messages and comments point to exist", () => {
  const faults = sources.flatMap((path) =>
    (readText(path).match(/\bdocs\/[\w/-]+\.md\b(?:#[\w-]+)?/g) ?? []).flatMap(
      (link) => faultOf(path, posix.relative(posix.dirname(path), link)) ?? [],
    ),
  );
  expect(faults).toEqual([]);
});

it("every page of the manual is in a table of its index, from which the site's sidebar is built", () => {
  const listed = pages
    .filter((page) => /^docs\/(?:.+\/)?README\.md$/.test(page))
    .flatMap((index) =>
      [...readText(index).matchAll(/(?<=^\|.*)\]\(([^)]+)\)/gm)].map(([, link]) => posix.join(index, "..", link!)),
    );
  const manual = pages.filter((page) => /^docs\/(?!internals|README)/.test(page));
  expect(manual.filter((page) => !listed.includes(page))).toEqual([]);
});
