/** Formats the suite's Markdown. */

import { percentile } from "../meter.mjs";

export const median = (values) => percentile(values, 0.5);
export const whole = (value) => (Number.isFinite(value) ? Math.round(value).toLocaleString("en") : "");
export const ratio = (value, base) => (value / base).toFixed(2);

/** The first column is a label, and the others are figures. */
export function table(head, rows) {
  const rule = head.map((_, at) => (at === 0 ? "---" : "---:"));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
