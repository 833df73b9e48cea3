/** Writes the saved results into the README and the benchmark page, so that no figure is typed by hand. */

import { readFileSync, writeFileSync } from "node:fs";
import { details } from "./details.mjs";
import { summary, workflowSummary } from "./summary.ts";

const SECTION = /(?<=<!-- generated from bench\/results -->\n).*(?=<!-- end of figures -->)/s;

/** Each page with its up-to-date text. */
export function pages(): { url: URL; text: string }[] {
  const { table, runs } = summary();
  return Object.entries({
    "../../README.md": [table, runs.map((run) => `${run}.`).join("\n"), workflowSummary(runs)].join("\n\n"),
    "../README.md": details(),
  }).map(([path, figures]) => {
    const url = new URL(path, import.meta.url);
    const page = readFileSync(url, "utf8");
    if (!SECTION.test(page)) throw new Error(`${path} has no section for the figures.`);
    return { url, text: page.replace(SECTION, () => `\n${figures}\n\n`) };
  });
}

export function writeFigures(): void {
  for (const { url, text } of pages()) writeFileSync(url, text);
}
