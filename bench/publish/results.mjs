/** Reads the saved results: JSON for each row, and Markdown for each suite. Each names the run that it came from. */

import { readdirSync, readFileSync } from "node:fs";
import { caveatsOf, labelOf, placeOf, versionsOf } from "../report.ts";
import { parseOutputs, rowsOf } from "./suite-text.ts";

export const RESULTS = new URL("../results/", import.meta.url);

const read = (file) => readFileSync(new URL(file, RESULTS), "utf8");

/** Only results with the same `run` belong in one table. */
export function runOf(machine) {
  return { run: `${versionsOf(machine)}, on ${placeOf(machine)}`, caveats: caveatsOf(machine) };
}

export function hasRow(name) {
  return readdirSync(RESULTS).includes(`${name}.json`);
}

/** Returns a row's result, with a line for each figure. A line has a cell for each column. */
export function readRow(name) {
  const result = JSON.parse(read(`${name}.json`));
  const lines = [...Map.groupBy(result.figures, ({ figure }) => figure)].map(([figure, cells]) => ({
    figure,
    label: labelOf(result, figure),
    cells: Object.fromEntries(cells.map((cell) => [cell.column, cell])),
  }));
  return { ...result, lines, ...runOf(result.machine) };
}

/** Returns what each saved run of a suite has printed, the latest first. */
export function readOutputs(name) {
  return parseOutputs(read(`${name}.txt`));
}

/** For a suite that is only saved whole. */
export function readSuite(name) {
  const [output] = readOutputs(name);
  if (output === undefined) throw new Error(`results/${name}.txt names no run. Save the whole suite.`);
  return { name, ...output };
}

/** Returns the number in a suite's tables that has the given first cell in its row, and the given heading. */
export function figureOf({ name, text }, label, heading) {
  const cell = rowsOf(text).find((row) => row.label === label && row.cells[heading])?.cells[heading];
  if (cell) return Number(cell.replaceAll(",", ""));
  throw new Error(`results/${name}.txt has no figure for "${label}" under "${heading}". Save the whole suite.`);
}
