/** Summarises runs as medians, ranges and ratios, and describes the machine that produced them. */

import { type CpuInfo, cpus, totalmem, type } from "node:os";

export interface Spread {
  readonly runs: number;
  readonly median: number;
  readonly min: number;
  readonly max: number;
}

interface Figure extends Spread {
  readonly column: string;
  readonly figure: string;
  /** Median over that of BullMQ. */
  ratio?: number;
}

interface RowHead {
  readonly name: string;
  readonly title: string;
  readonly unit: string;
  readonly isMoreBetter: boolean;
}

interface RowResult extends RowHead {
  /** The sizes that it ran with. */
  readonly counts: object | undefined;
  readonly figures: readonly Figure[];
}

interface Load {
  /** The number of cores in use. */
  readonly load: number;
  readonly isBusy: boolean;
}

interface Conditions extends Load {
  readonly echomq: string;
  readonly bullmq?: string;
  readonly beeQueue?: string;
  readonly valkey?: string;
  readonly rounds: number;
  readonly isQuick: boolean;
}

interface Machine extends Conditions {
  readonly node: string;
  readonly system: string;
  readonly processor: string;
  readonly cores: number;
  readonly memoryGiB: number;
}

/** The column that the others are compared with. */
const PEER = "bullmq";

/** Labels of the figures that do not use their row's unit. */
const TIMES: Record<string, string> = {
  clientUs: "client CPU, µs/job",
  serverUs: "server CPU, µs/job",
  actUs: "command time, µs",
};

/** The machine counts as busy if more than this share of its CPU time is in use just before the run. */
const BUSY_SHARE = 0.15;
const SAMPLE_MS = 500;

/** `values` must not be empty. */
export function spread(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length / 2;
  const at = (index: number) => sorted.at(index) ?? Number.NaN;
  const median = sorted.length % 2 === 1 ? at(Math.floor(middle)) : (at(middle - 1) + at(middle)) / 2;
  return { runs: sorted.length, median, min: at(0), max: at(-1) };
}

/** Summarises `runs`, which lists each column's figures: `{ lua: [{ perSecond: 1, clientUs: 2 }, …], … }`. */
export function rowResult(
  row: RowHead & { readonly full?: object },
  runs: Record<string, readonly Record<string, number>[]>,
  counts = row.full,
): RowResult {
  const figures: Figure[] = [];
  for (const [column, list] of Object.entries(runs)) {
    for (const name of new Set(list.flatMap((run) => Object.keys(run)))) {
      const values = list.map((run) => run[name] ?? Number.NaN).filter((value) => Number.isFinite(value));
      if (values.length > 0) figures.push({ column, figure: name, ...spread(values) });
    }
  }
  for (const figure of figures) {
    const peer = figures.find((other) => other.column === PEER && other.figure === figure.figure);
    if (peer !== undefined && peer !== figure && peer.median > 0) figure.ratio = figure.median / peer.median;
  }
  const { name, title, unit, isMoreBetter } = row;
  return { name, title, unit, isMoreBetter, counts, figures };
}

export function machineOf(versions: Conditions): Machine {
  const processors = cpus();
  return {
    ...versions,
    node: process.versions.node,
    system: type(),
    processor: processors[0]?.model.trim() ?? "unknown",
    cores: processors.length,
    memoryGiB: Math.round(totalmem() / 2 ** 30),
  };
}

/** Sleeps briefly and returns the load meanwhile. The system's load average would still include the build. */
export function loadNow(): Load {
  const before = cpus();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, SAMPLE_MS);
  return loadBetween(before, cpus());
}

/** Returns how many cores were in use between two readings of `os.cpus()`. */
export function loadBetween(before: readonly CpuInfo[], after: readonly CpuInfo[]): Load {
  type Selector = (times: CpuInfo["times"]) => number | number[];
  const sum = (cores: readonly CpuInfo[], pick: Selector) =>
    cores.flatMap(({ times }) => pick(times)).reduce((all, ms) => all + ms, 0);
  const elapsed = (pick: Selector) => sum(after, pick) - sum(before, pick);
  const total = elapsed(Object.values);
  const share = total > 0 ? 1 - elapsed(({ idle }) => idle) / total : 0;
  return { load: Math.round(share * after.length * 10) / 10, isBusy: share > BUSY_SHARE };
}

export function versionsOf({ echomq, bullmq, beeQueue, valkey, node }: Machine): string {
  const versions = Object.entries({
    EchoMQ: echomq,
    BullMQ: bullmq,
    "bee-queue": beeQueue,
    Valkey: valkey,
    "Node.js": node,
  });
  return versions.flatMap(([name, version]) => (version === undefined ? [] : `${name} ${version}`)).join(", ");
}

export function placeOf({ cores, processor, memoryGiB, system }: Machine): string {
  return `${cores} cores (${processor}), ${memoryGiB} GiB, ${system}`;
}

/** The lines that state versions, hardware and conditions. */
function headOf(machine: Machine): string[] {
  return [`${versionsOf(machine)}.`, `${placeOf(machine)}.`, ...conditionsOf(machine)];
}

export function conditionsOf(machine: Conditions): string[] {
  const rounds = `${machine.rounds} ${machine.rounds === 1 ? "round" : "rounds"}`;
  return [`Medians of ${rounds}, each in a new process on an empty server.`, ...caveatsOf(machine)];
}

/** The sentences on what makes a run less reliable. */
export function caveatsOf(machine: Conditions): string[] {
  return [
    ...(machine.isQuick ? ["A quick run of small counts, in which starting up weighs more."] : []),
    ...(machine.isBusy ? [`The machine was busy with other work (load ${machine.load}): compare within a row.`] : []),
  ];
}

/** The report as a plain-text table. */
export function tableOf(machine: Machine, results: readonly RowResult[], lacks: readonly string[] = []): string {
  const header = ["row", "column", "figure", "median (min to max)", "of BullMQ"];
  const rows = results.flatMap((result) =>
    result.figures.map((figure) => [
      result.name,
      figure.column,
      labelOf(result, figure.figure),
      `${shown(figure.median)} (${shown(figure.min)} to ${shown(figure.max)})`,
      figure.ratio === undefined ? "" : `${figure.ratio.toFixed(2)} x`,
    ]),
  );
  const widths = header.map((title, at) => Math.max(title.length, ...rows.map((row) => row[at]?.length ?? 0)));
  const line = (cells: readonly string[]) =>
    cells
      .map((cell, at) => cell.padEnd(widths[at] ?? 0))
      .join("  ")
      .trimEnd();
  return [
    ...headOf(machine),
    ...lacks,
    "",
    ...[header, widths.map((width) => "-".repeat(width)), ...rows].map(line),
    "",
  ].join("\n");
}

export function labelOf(result: RowHead, figure: string): string {
  if (figure === "perSecond" || figure === "most") return result.unit === "flows/s" ? "flows/s" : "jobs/s";
  return TIMES[figure] ?? `${figure}, ${result.unit}`;
}

/** Rounds a number for display. */
export function shown(value: number): string {
  if (value >= 100) return Math.round(value).toLocaleString("en-US");
  return value >= 10 ? value.toFixed(1) : value.toPrecision(2);
}
