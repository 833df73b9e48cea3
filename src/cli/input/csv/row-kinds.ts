/** Recognises the rows that reports put among their data. Each sign is a guess, which `data-rows.ts` weighs. */

import { isDataValue } from "./csv-header.ts";
import type { CsvRow } from "./csv-rows.ts";

const TOTAL_WORD =
  "(?:(?:grand |sub[- ]?)?totals?|sum|suma|(?:gesamt|zwischen)?summe|gesamt|totale|totaal|razem|итого|合计|合計)";
const TOTAL = new RegExp(`^${TOTAL_WORD}(?: ?:| \\(.*\\))?$`, "i");
const TOTAL_PHRASE = new RegExp(`(?:^| )${TOTAL_WORD}(?:[ :]|$)`, "i");
const RULE = /^[-=+:]*[-=]{3}[-=+:]*$/;
const MISSING = /^(?:|[-–—?]|#?n\/?a|nan|null|none|-?inf(?:inity)?)$/i;
const NUMBER = /^[-+$€£]?\d[\d\s.,]*%?$/;
const COMMENT = /^(?:#|\/\/|--)\s|^#[^\s#]+\s+[^\s#]/;

/** The footers of psql and sqlcmd, and those of SQL*Plus, Db2 and MySQL. */
const ROW_COUNTS = [
  /^\(\d+ row(?:s|\(s\))?(?: affected)?\)$/,
  /^\d+ (?:rows?|record\(s\)) (?:selected|in set)(?:\.| \([\d.]+ sec\w*\))?$/,
];

/** Longer cells are neither labels nor numbers. */
const CELL_LENGTH_MAX = 60;

const matches = (form: RegExp, cell = "") => cell.length <= CELL_LENGTH_MAX && form.test(cell);

const isNumber = (cell: string | undefined) => matches(NUMBER, cell);
/** An amount may have a currency, or be a formula. */
const hasAmount = ({ cells }: CsvRow) => cells.some((cell) => /\d/.test(cell));
const labelOf = ({ cells }: CsvRow) => cells.find(Boolean) ?? "";

/** Whether a cell starts like a comment. */
export const isNote = (cell: string): boolean => COMMENT.test(cell);
/** Whether a cell is a divider, or stands for a missing value. */
export const isPlaceholder = (cell: string): boolean => matches(RULE, cell) || matches(MISSING, cell);
/** Whether a row has nothing but lines of dashes. */
export const isDivider = ({ cells }: CsvRow): boolean =>
  RULE.test(cells.join("").slice(0, CELL_LENGTH_MAX)) && cells.every((cell) => /^[-=+:]*$/.test(cell));

/** The number in a database client's count of rows. */
export function countIn({ cells: [cell = "", ...rest] }: CsvRow): number | undefined {
  return ROW_COUNTS.some((form) => matches(form, cell)) && !rest.some(Boolean)
    ? Number(/\d+/.exec(cell)?.[0])
    : undefined;
}

/** What a row looks like, if not like data. */
export function kindOf(row: CsvRow): string | undefined {
  const label = labelOf(row);
  const isAlone = row.cells.findLastIndex(Boolean) === row.cells.indexOf(label);
  if (matches(TOTAL, label) && (isAlone || hasAmount(row))) return "a total";
  if (isAlone && isNote(label)) return "a comment";
  if (countIn(row) !== undefined) return "a count of rows";
  return isDivider(row) ? "a divider" : undefined;
}

/** Whether the last row has a label such as "Total due", or has only numbers although all other rows have a name. */
export function isClosingTotal(row: CsvRow, hasNamesAbove: boolean): boolean {
  const isUnnamed = hasNamesAbove && row.cells[0] === "" && row.cells.filter(Boolean).every(isNumber);
  const isLabelled = matches(TOTAL_PHRASE, labelOf(row)) || row.cells.some((cell) => matches(TOTAL, cell));
  return isUnnamed || (isLabelled && hasAmount(row));
}

/** Whether the first row has no number, date or address, and has a word or only a dash above one. */
export function holdsUnits({ cells }: CsvRow, next: CsvRow): boolean {
  const isValue = (cell = "") => isNumber(cell) || isDataValue(cell);
  if (cells.length === 1 || cells.some(isValue)) return false;
  // A postcode such as "SW1A" has a digit. So has "m2", but a row of units has no name.
  const isUnit = (cell: string) => !matches(MISSING, cell) && (cells[0] === "" || !/\d/.test(cell));
  const isBare = cells.every((cell) => matches(MISSING, cell));
  return cells.some((cell, at) => isValue(next.cells[at]) && (isBare || isUnit(cell)));
}
