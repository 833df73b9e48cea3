/** Compares the guard's measurements with its baseline. */

import { spread } from "../report.ts";

type Figures = Readonly<Record<string, number>>;

interface GuardLine {
  readonly name: string;
  readonly before?: number;
  readonly value: number;
  /** Share by which the value is above the baseline. */
  readonly change?: number;
  readonly verdict: "new" | "grown" | "less" | "as before";
}

/**
 * The change that each kind of figure tolerates; the first match applies. A feature's counts come from a fixed sequence
 * of calls. The other figures come from running workers, whose batch sizes depend on timing. Round trips
 * have no margin.
 */
const MARGINS = [
  { kind: /instructions|^history-|^workers-|^workflows-/, margin: 0.05 },
  // Native bulk calls need so few commands per job that one health check would exceed any share of them.
  { kind: / (?:single|add|backlog) \w+: commands/, margin: 0.05, leastChange: 0.01 },
  { kind: /processor time|server time/, margin: 0.35 },
  { kind: /commands/, margin: 0.1 },
  { kind: /bytes/, margin: 0.05 },
];

/** Returns each figure with its baseline and a verdict. */
export function compare(baseline: Figures, measured: Figures): GuardLine[] {
  return Object.entries(measured).map(([name, value]) => {
    const before = baseline[name];
    if (before === undefined) return { name, value, verdict: "new" };
    const { margin = 0, leastChange = 0 } = MARGINS.find(({ kind }) => kind.test(name)) ?? {};
    const hasChanged = Math.abs(value - before) > Math.max(before * margin, leastChange);
    const verdict = !hasChanged ? "as before" : value > before ? "grown" : "less";
    return { name, before, value, change: value / before - 1, verdict };
  });
}

/**
 * Instructions differ by about this share between runs of one build. The server seeds its hash tables and skip lists at
 * random, and scripts do some upkeep only at certain times.
 */
const INSTRUCTION_NOISE = 0.01;

/**
 * Returns the figures of `count`. If one is above its limit, or could be below it only by chance, it counts twice more
 * and returns the medians. `onDoubt` gets those figures as text.
 */
export async function countReliably(
  baseline: Figures,
  count: () => Promise<Figures>,
  onDoubt: (figures: string[]) => void,
): Promise<Figures> {
  const first = await count();
  const highest = mapValues(
    first,
    (value, name) => value * (name.includes("instructions") ? 1 + INSTRUCTION_NOISE : 1),
  );
  const doubtful = compare(baseline, highest).filter(({ verdict }) => verdict === "grown");
  if (doubtful.length === 0) return first;
  onDoubt(doubtful.map(({ name }) => `${name} (${first[name]?.toPrecision(4)})`));
  const counts = [first, await count(), await count()];
  return mapValues(first, (_, name) => spread(counts.map((figures) => figures[name] ?? Number.NaN)).median);
}

function mapValues(figures: Figures, map: (value: number, name: string) => number): Figures {
  return Object.fromEntries(Object.entries(figures).map(([name, value]) => [name, map(value, name)]));
}

/** Whether every figure has a baseline and is within its margin of it, or lower. */
export function isWithinBaseline(lines: readonly GuardLine[]): boolean {
  return lines.length > 0 && lines.every(({ verdict }) => verdict !== "grown" && verdict !== "new");
}

export function guardTable(lines: readonly GuardLine[], lacks: readonly string[]): string {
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
