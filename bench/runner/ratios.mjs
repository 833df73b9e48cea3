/** Compares the rounds of libraries that took turns. */

import { percentile } from "../meter.mjs";

export const median = (numbers) => percentile(numbers, 0.5);

/** The peer's cost over EchoMQ's, as the median of paired rounds. */
export const ratioOf = (peer, ours, cost) => median(peer.map((figures, at) => cost(figures) / cost(ours[at])));

export function printTable(title, header, rows) {
  const cell = (value) => (typeof value === "number" ? value.toFixed(value < 100 ? 2 : 0) : value);
  const lines = [header, header.map(() => "---"), ...rows].map((row) => `| ${row.map(cell).join(" | ")} |`);
  console.log(`${title}\n\n${lines.join("\n")}\n`);
}
