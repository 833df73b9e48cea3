/** Prints the results of the suite `calls`. */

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

export function tableOf(lines: readonly Line[], rounds: number): string {
  const rows = lines.map((line) => [
    `\`${line.row.name}\``,
    `${whole(line.size)} ${line.row.of}`,
    line.row.isPerItem ? "item" : "call",
    ...Object.keys(SIDES).map((side) => medianOf(line.sides[side], cpuOf)),
    ratioCell(line),
    medianOf(line.sides.echomq, ({ serverUs }) => serverUs),
    medianOf(line.sides.echomq, ({ commands }) => commands),
    medianOf(line.sides.bullmq, ({ commands }) => commands),
  ]);
  const details = ["Ratio", "API, server only", "API, commands", "BullMQ, commands"];
  return `Times are CPU µs of client and server, as medians of ${rounds} rounds.
A ratio is the API's time over BullMQ's.

${table(["Row", "Size", "Per", ...Object.values(SIDES), ...details], rows, 3)}`;
}
