/** Formats the suite's Markdown. */

import { percentile } from "../meter.mjs";

export const median = (values) => percentile(values, 0.5);
export const whole = (value) => (Number.isFinite(value) ? Math.round(value).toLocaleString("en") : "");
export const ratio = (value, base) => (value / base).toFixed(2);

/** The first `labels` columns are labels, and the others are figures. */
export function table(head, rows, labels = 1) {
  const rule = head.map((_, at) => (at < labels ? "---" : "---:"));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
