/** Saves a result in results/ and updates the pages that show it. */

import { writeFileSync } from "node:fs";
import { writeFigures } from "./figures.ts";
import { RESULTS, readSuiteRuns, runOf } from "./results.mjs";

function writeJson(name, value) {
  writeFileSync(new URL(`${name}.json`, RESULTS), `${JSON.stringify(value, null, 2)}\n`);
}

export function saveRow(result) {
  writeJson(result.name, result);
  writeFigures();
}

export function saveSuite(name, markdown, machine) {
  writeFileSync(new URL(`${name}.txt`, RESULTS), markdown);
  writeJson("suite-runs", { ...readSuiteRuns(), [name]: runOf(machine) });
  writeFigures();
}
