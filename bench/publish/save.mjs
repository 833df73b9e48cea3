/** Saves a result in results/ and updates the pages that show it. */

import { writeFileSync } from "node:fs";
import { writeFigures } from "./figures.ts";
import { RESULTS, readOutputs, runOf } from "./results.mjs";
import { formatOutputs, mergeOutputs } from "./suite-text.ts";

function save(file, text) {
  writeFileSync(new URL(file, RESULTS), text);
  writeFigures();
}

export function saveRow(result) {
  save(`${result.name}.json`, `${JSON.stringify(result, null, 2)}\n`);
}

/** With `isPartial`, the rows that `text` lacks keep their results. */
export function saveSuite(name, text, { machine, isPartial }) {
  const output = { ...runOf(machine), text };
  save(`${name}.txt`, formatOutputs(isPartial ? mergeOutputs(output, readOutputs(name)) : [output]));
}
