/** The benchmark page's part of the suite `calls`: the calls that EchoMQ loses most clearly. */

import { table } from "../steps/table.mjs";
import { type Output, type Run, rowsOf } from "./suite-text.ts";

/** The suite's runs are short, so it cannot tell a smaller ratio from noise. */
const TIE = 1.4;
const SHOWN_MAX = 15;

/** `markOf` names a row's run. */
export function lostCalls(outputs: readonly Output[], markOf: (run: Run) => string): string {
  const compared = outputs
    .flatMap((output) => rowsOf(output.text).map((row) => ({ ...row, output })))
    .map((row) => ({ ...row, ratio: Number.parseFloat(row.cells["Ratio"] ?? "") }))
    .filter(({ ratio }) => ratio > 0)
    .toSorted((a, b) => b.ratio - a.ratio);
  const worst = compared.filter((row) => row === compared.find(({ label }) => label === row.label));
  const lost = worst.filter(({ ratio }) => ratio > TIE);
  const won = worst.filter(({ ratio }) => ratio < 1 / TIE);
  const rows = lost
    .slice(0, SHOWN_MAX)
    .map(({ cells, output }) => [
      ...["Row", "Size", "Per", "API", "BullMQ", "Ratio"].map((heading) => cells[heading]),
      markOf(output),
    ]);
  return `Of ${worst.length} calls that BullMQ also has, EchoMQ uses less CPU in ${won.length}, about the same in \
${worst.length - won.length - lost.length} and more in ${lost.length}, each at
the worse of two sizes. These are its largest losses, in CPU time of client and server.

${table(["Call", "Size", "Per", "EchoMQ, µs", "BullMQ, µs", "Ratio, with its range", "Run"], rows, 3)}`;
}
