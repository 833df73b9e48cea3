/** Warns of rows that reports put among their data, and of short ones. They still become jobs: each sign is a guess. */

import { quote } from "../../../protocol/quote.ts";
import type { CsvRow } from "./csv-rows.ts";

const TOTAL = /^(?:(?:grand |sub[- ]?)?totals?|sum|summe|gesamt|totale|totaal)(?: ?:| \(.*\))?$/i;
const RULE = /^:?[-=]{3,}:?$/;
const MISSING = /^(?:|[-–—?]|#?n\/?a|nan|null|none|-?inf(?:inity)?)$/i;
const NUMBER = /^[-+$€£]?\d[\d\s.,]*%?$/;

/** Longer cells are neither labels nor numbers. */
const CELL_LENGTH_MAX = 60;

const matches = (form: RegExp, cell = "") => cell.length <= CELL_LENGTH_MAX && form.test(cell);

/** Returns a function to call with each data row in order, and the column count. It warns once of each kind of row. */
export function watchForNonData(warn: (text: string) => void): (row: CsvRow, columns: number) => void {
  const reported = new Set<string>();
  let first: CsvRow | undefined;
  let count = 0;
  function report(kind: string, { row, cells }: CsvRow): void {
    if (reported.has(kind)) return;
    reported.add(kind);
    warn(`row ${row} looks like ${kind} (${quote(cells.find(Boolean))}), but becomes a job like any other row`);
  }
  return (row, columns) => {
    count++;
    if (row.cells.length < columns && !reported.has("short")) {
      reported.add("short");
      warn(
        `row ${row.row} has only ${row.cells.length} of ${columns} values, and may be cut short. Missing values are empty, in later rows too`,
      );
    }
    const label = row.cells.find(Boolean);
    if (matches(RULE, label)) report("a divider", row);
    else if (count === 1) first = row;
    else if (count === 2 && first !== undefined && holdsUnits(first, row)) report("a row of units", first);
    if (matches(TOTAL, label)) report("a total", row);
  };
}

/** Whether a row has no numbers, and has text above a number that does not stand for a missing one. */
function holdsUnits({ cells }: CsvRow, next: CsvRow): boolean {
  if (cells.some((cell) => matches(NUMBER, cell))) return false;
  return cells.some((cell, at) => !matches(MISSING, cell) && matches(NUMBER, next.cells[at]));
}
