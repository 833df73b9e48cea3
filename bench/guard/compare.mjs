/** Compares the guard's measurements with its baseline. */

/**
 * The change that each kind of figure tolerates; the first match applies. A feature's counts come from a fixed sequence
 * of calls. The other figures come from running workers, whose batch sizes depend on timing.
 */
const MARGINS = [
  { kind: /instructions|^workers-|^workflows-/, margin: 0.05 },
  // Native bulk calls need so few commands per job that one health check would exceed any share of them.
  { kind: / (?:single|add|backlog) \w+: commands/, margin: 0.05, leastChange: 0.01 },
  { kind: /processor time|server time/, margin: 0.35 },
  { kind: /commands/, margin: 0.1 },
  { kind: /bytes/, margin: 0.05 },
];

/** Returns each figure with its baseline and a verdict. */
export function compare(baseline, measured) {
  return Object.entries(measured).map(([name, value]) => {
    const before = baseline[name];
    if (before === undefined) return { name, value, verdict: "new" };
    const { margin = 0, leastChange = 0 } = MARGINS.find(({ kind }) => kind.test(name)) ?? {};
    const hasChanged = Math.abs(value - before) > Math.max(before * margin, leastChange);
    const verdict = !hasChanged ? "as before" : value > before ? "grown" : "less";
    return { name, before, value, change: value / before - 1, verdict };
  });
}

/** Whether every figure has a baseline and is within its margin of it, or lower. */
export function isWithinBaseline(lines) {
  return lines.length > 0 && lines.every(({ verdict }) => verdict !== "grown" && verdict !== "new");
}

export function guardTable(lines, lacks) {
  const width = Math.max(0, ...lines.map(({ name }) => name.length));
  const rows = lines.map(({ name, before, value, change, verdict }) => {
    const was = before === undefined ? "" : before.toPrecision(4);
    const percent = change === undefined ? "" : `${change < 0 ? "" : "+"}${(change * 100).toFixed(0)} %`;
    const cells = [was.padStart(9), value.toPrecision(4).padStart(9), percent.padStart(7), verdict];
    return [name.padEnd(width), ...cells].join("  ");
  });
  const grown = lines.filter(({ verdict }) => verdict === "grown").length;
  return [...lacks, ...rows, "", `${grown} of ${lines.length} figures have grown beyond their margin`, ""].join("\n");
}
