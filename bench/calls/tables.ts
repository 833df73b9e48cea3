/** Prints the results of the suite `calls`: first the rows that EchoMQ loses, and then all of them. */

import { type Spread, shown, spread } from "../report.ts";
import { median, table, whole } from "../steps/table.mjs";

interface Round {
  readonly clientUs: number;
  readonly serverUs: number;
  readonly commands: number;
}

/** One row at one size, with the rounds of each side. */
interface Line {
  readonly row: { readonly name: string; readonly of: string; readonly isPerItem: boolean };
  readonly size: number;
  readonly sides: Partial<Record<string, readonly Round[]>>;
}

/** The benchmark page shows a suite's results up to this line. */
export const END_OF_PAGE = "<!-- not on the benchmark page -->";

/** The sides of a row, with their titles. */
export const SIDES = {
  echomq: "API",
  bullmq: "BullMQ",
  cli: "CLI",
  http: "HTTP",
  python: "Python",
  asyncPython: "Python, async",
};

const cpuOf = ({ clientUs, serverUs }: Round) => clientUs + serverUs;
const medianOf = (rounds: readonly Round[] | undefined, figureOf: (round: Round) => number) =>
  rounds === undefined ? "" : shown(median(rounds.map(figureOf)));

/** EchoMQ's CPU time over BullMQ's in the same round. */
function ratiosOf({ sides: { echomq, bullmq } }: Line): Spread | undefined {
  return bullmq && echomq && spread(echomq.map((round, at) => cpuOf(round) / cpuOf(bullmq[at] as Round)));
}

function ratioCell(line: Line): string {
  const ratios = ratiosOf(line);
  return ratios ? `${ratios.median.toFixed(2)} (${ratios.min.toFixed(2)} to ${ratios.max.toFixed(2)})` : "";
}

function labelsOf({ row, size }: Line): string[] {
  return [`\`${row.name}\``, `${whole(size)} ${row.of}`, row.isPerItem ? "item" : "call"];
}

function lossTable(lost: readonly Line[]): string {
  const cellsOf = (line: Line) => [
    medianOf(line.sides.echomq, cpuOf),
    medianOf(line.sides.bullmq, cpuOf),
    ratioCell(line),
  ];
  const rows = lost.map((line) => [...labelsOf(line), ...cellsOf(line)]);
  return table(["Row", "Size", "Per", "EchoMQ, µs", "BullMQ, µs", "Ratio"], rows, 3);
}

function fullTable(lines: readonly Line[]): string {
  const rows = lines.map((line) => [
    ...labelsOf(line),
    ...Object.keys(SIDES).map((side) => medianOf(line.sides[side], cpuOf)),
    ratioCell(line),
    medianOf(line.sides.echomq, ({ serverUs }) => serverUs),
    medianOf(line.sides.echomq, ({ commands }) => commands),
    medianOf(line.sides.bullmq, ({ commands }) => commands),
  ]);
  const details = ["Ratio", "API, server only", "API, commands", "BullMQ, commands"];
  return table(["Row", "Size", "Per", ...Object.values(SIDES), ...details], rows, 3);
}

export function tablesOf(lines: readonly Line[], { rounds, isBusy }: { rounds: number; isBusy: boolean }): string {
  const compared = lines.filter(ratiosOf);
  const ratioOf = (line: Line) => ratiosOf(line)?.median ?? 0;
  const lost = compared.filter((line) => ratioOf(line) > 1).sort((a, b) => ratioOf(b) - ratioOf(a));
  const countRows = (some: readonly Line[]) => new Set(some.map(({ row }) => row)).size;
  const worst = lost.filter((line) => line === lost.find(({ row }) => row === line.row));
  return `Of ${countRows(lines)} rows, ${countRows(compared)} have a counterpart in BullMQ. EchoMQ uses more CPU in these \
${worst.length}, each at its worse size.
The figures are client plus server CPU time, as medians of ${rounds} rounds. A ratio is EchoMQ's time over BullMQ's,
with its range. \`results/calls.txt\` has every row ([method](#the-suite-calls)).\
${isBusy ? "\nThe machine was busy with other work." : ""}

${lossTable(worst)}

${END_OF_PAGE}

All rows. Times are CPU µs.

${fullTable(lines)}`;
}
