/** The parts of the suites' results that help a user to choose or to size. The rest stays in results/. */

import { readSuite } from "./results.mjs";
import { filterRows, type Output } from "./suite-text.ts";

type RowTest = Parameters<typeof filterRows>[1];

/** A paragraph, list or table of a suite by its first words. A table can have a test for its rows. */
type Part = string | readonly [start: string, isShown: RowTest];

const labelled =
  (pattern: RegExp): RowTest =>
  ({ label }) =>
    pattern.test(label);

/** The sections of the benchmark page, each with the parts that it shows of each suite. */
const SECTIONS: Record<string, Record<string, readonly Part[]>> = {
  "Single jobs": {
    "single-jobs": [
      "Median latency",
      ["|  | EchoMQ", labelled(/^[^,]+$/)],
      "bee-queue's cost",
      ["| Row", labelled(/single/)],
    ],
  },
  Workflows: {
    orders: ["An order", "| Per order", "- One Node.js"],
    workflow: [
      "The long order",
      ["| Workflow | Measure", ({ cells }) => cells["Measure"] === "CPU per workflow, µs"],
      "- CPU is",
      "Over a network",
      "| Workflow | EchoMQ, round trips",
    ],
  },
  History: {
    history: ["Each database", "| Measure", "The target is 10 ms", ["| Read", labelled(/by (?:ID|tag|time)$/)]],
  },
  "File storage": { file: ["`file:` beside", ["| Waiting jobs", labelled(/^100,000$/)]] },
  Python: { python: ["EchoMQ's jobs per second", ["| Work", ({ cells }) => !cells["Beside"]?.startsWith("EchoMQ")]] },
  "BullMQ backend": {
    "bullmq-backend": ["Jobs per second", ["| Phase", ({ cells }) => cells["Jobs kept"] === "no"]],
    "bullmq-getters": ["Server CPU", ["| Getter", ({ cells }) => Number(cells["Ratio"]) >= 2.5]],
  },
  "Migration from BullMQ": { migrate: ["| Jobs"] },
  "Package size": { size: ["Sizes are", ["| Lower is better", labelled(/MB|minified/)]] },
};

function excerptOf(name: string, parts: readonly Part[]): Output {
  const suite = readSuite(name);
  const blocks = parts.map((part) => {
    const [start, isShown] = typeof part === "string" ? [part] : part;
    const block = suite.text.split("\n\n").find((each) => each.startsWith(start));
    if (block === undefined) throw new Error(`results/${name}.txt has nothing that starts with "${start}".`);
    return isShown === undefined ? block : filterRows(block, isShown);
  });
  return { ...suite, text: blocks.join("\n\n") };
}

/** Returns each section's excerpts, by its title. */
export function readExcerpts(): [title: string, excerpts: Output[]][] {
  return Object.entries(SECTIONS).map(([title, suites]) => [
    title,
    Object.entries(suites).map(([name, parts]) => excerptOf(name, parts)),
  ]);
}
