/** Reads the table "Outages and failovers" of the Guarantees page, which says what the tests in this folder expect. */

import { readText } from "../../../project/tidy/repository.ts";

/** Short, so that a program's shortest lease is long enough for `claims`. */
const timeout = 500;

/** The settings of the failover columns, by heading. The column for outages holds under each of them. */
export const SETTINGS = {
  Failover: undefined,
  "With `replicas`": { replicas: 1, timeout },
  "With `claims` too": { replicas: 1, claims: true, timeout },
} as const;

export const OUTAGE = "Outage";

export type Setting = keyof typeof SETTINGS;

/** Each row's cells by column heading, by the text of its first cell. */
export function readTable(): Map<string, Record<string, string>> {
  const [, section = ""] = readText("docs/guide/guarantees.md").split("## Outages and failovers\n");
  const lines = section.split("\n## ")[0].split("\n");
  const [[, ...headings], , ...rows] = lines
    .filter((line) => line.startsWith("|"))
    .map((line) =>
      line
        .split("|")
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
  const byHeading = (cells: string[]): Record<string, string> =>
    Object.fromEntries(cells.map((cell, at): [string, string] => [String(headings[at]), cell]));
  return new Map(rows.map(([name = "", ...cells]) => [name, byHeading(cells)]));
}
