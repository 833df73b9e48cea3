/** Reads the saved results: JSON for each row, Markdown for each suite, and the run that each came from. */

import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { labelOf, placeOf, versionsOf } from "../report.ts";

export const RESULTS = new URL("../results/", import.meta.url);

const read = (file) => readFileSync(new URL(file, RESULTS), "utf8");

/** The releases and the machine of a run. Only results for which this text is the same belong in one table. */
export function runOf(machine) {
  return `${versionsOf(machine)}, on ${placeOf(machine)}`;
}

/** The run of each suite, by name. A row's file describes its own. */
export function readSuiteRuns() {
  return JSON.parse(read("suite-runs.json"));
}

export function hasRow(name) {
  return readdirSync(RESULTS).includes(`${name}.json`);
}

/** Returns a row's result, with a line for each figure. A line has a cell for each column. */
export function readRow(name) {
  const result = JSON.parse(read(`${name}.json`));
  const lines = Object.entries(groupBy(result.figures, "figure")).map(([figure, cells]) => ({
    figure,
    label: labelOf(result, figure),
    cells: Object.fromEntries(cells.map((cell) => [cell.column, cell])),
  }));
  return { ...result, lines, run: runOf(result.machine) };
}

export function readSuite(name) {
  return { name, text: read(`${name}.txt`).trim(), run: readSuiteRuns()[name] };
}

export function readSuites() {
  const files = readdirSync(RESULTS).filter((file) => file.endsWith(".txt"));
  return files.map((file) => readSuite(basename(file, ".txt")));
}

/** Returns the number in a suite's tables that has the given first cell in its row, and the given heading. */
export function figureOf({ name, text }, label, heading) {
  for (const block of text.split("\n\n")) {
    const [head, ...rows] = block.split("\n").map((line) => line.split("|").map((cell) => cell.trim()));
    const cell = rows.find((cells) => cells[1] === label)?.[head.indexOf(heading)];
    if (cell) return Number(cell.replaceAll(",", ""));
  }
  throw new Error(`results/${name}.txt has no figure for "${label}" under "${heading}". Save the whole suite.`);
}

/** Groups items by a property, in the order in which its values first appear. */
export function groupBy(items, key) {
  const groups = {};
  for (const item of items) groups[item[key]] = [...(groups[item[key]] ?? []), item];
  return groups;
}
