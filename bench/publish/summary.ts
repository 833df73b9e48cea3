/** The README's table: a few figures of EchoMQ with Lua, and how they compare with those of its peers. */

import { shown } from "../report.ts";
import { table } from "../steps/table.mjs";
import { figureOf, hasRow, readRow, readSuite } from "./results.mjs";

/** A figure of EchoMQ, how many times better it is than each peer's, and the runs that they came from. */
interface Measure {
  readonly value: string;
  readonly bullmq: number;
  readonly beeQueue?: number;
  readonly runs: readonly string[];
}

/** The part of `readRow`'s result that the table uses. */
interface SavedRow {
  readonly lines: readonly { figure: string; cells: Record<string, { median: number }> }[];
  readonly run: string;
}

/** On a shared machine, a smaller ratio can be noise. */
const NOISE = 1.25;

/** The title of a row in which the two sides run different jobs. The README explains the extras. */
const WITH_EXTRAS = "The same, with extras on EchoMQ's side only";

/** `lead` is how many times better EchoMQ is. A loss is bold. */
export function verdictOf(lead: number | undefined): string {
  if (lead === undefined) return "";
  const times = Math.max(lead, 1 / lead).toFixed(1);
  if (times === "1.0") return "the same";
  return lead > 1 ? `${times}× better` : `**${times}× worse**`;
}

/** Returns `undefined` for a row that has no saved result. `peerFigure` is what BullMQ has in place of `figure`. */
function fromRow(name: string, figure: string, unit: string, peerFigure = figure): Measure | undefined {
  if (!hasRow(name)) return undefined;
  const { lines, run } = readRow(name) as SavedRow;
  const medianOf = (wanted: string, column: string) => {
    const cell = lines.find((line) => line.figure === wanted)?.cells[column];
    if (cell === undefined) throw new Error(`results/${name}.json has no ${wanted} for ${column}. Save the whole row.`);
    return cell.median;
  };
  const median = medianOf(figure, "lua");
  const ratio = median / medianOf(peerFigure, "bullmq");
  return { value: `${shown(median)} ${unit}`, bullmq: figure === "perSecond" ? ratio : 1 / ratio, runs: [run] };
}

function serverCpu(name: string): Measure | undefined {
  return fromRow(name, "serverUs", "µs");
}

function singleJob(figure: string, beeQueueHeading: string): Measure | undefined {
  const line = fromRow("ordinary-single", figure, "µs");
  const suite = readSuite("single-jobs");
  const beeQueue = figureOf(suite, "ordinary-single", beeQueueHeading);
  return line && { ...line, beeQueue, runs: [...line.runs, suite.run] };
}

function latency(label: string): Measure {
  const suite = readSuite("single-jobs");
  const under = (heading: string) => figureOf(suite, label, heading);
  const value = `${shown(under("EchoMQ, µs"))} µs`;
  return { value, bullmq: under("BullMQ, ratio"), beeQueue: under("bee-queue, ratio"), runs: [suite.run] };
}

function installedSize(): Measure {
  const size = readSuite("size");
  const under = (heading: string) => figureOf(size, "Installed with dependencies, MB", heading);
  const [ours, bullmq, beeQueue] = [under("EchoMQ"), under("BullMQ"), under("bee-queue")];
  return { value: `${shown(ours)} MB`, bullmq: bullmq / ours, beeQueue: beeQueue / ours, runs: [size.run] };
}

/** A sentence that names the measures in which a peer is ahead by more than the noise. Empty if there are none. */
export function lossesTo(peer: string, leads: Record<string, number | undefined>): string {
  const lost = Object.keys(leads).filter((measure) => (leads[measure] ?? 1) < 1 / NOISE);
  return lost.length === 0 ? "" : `${peer} ${new Intl.ListFormat("en-GB").format(lost)}.`;
}

/** Returns the table with the losses below it, and the different runs that they came from. There should be one. */
export function summary(): { table: string; runs: string[] } {
  const measures: [title: string, line: Measure | undefined][] = [
    ["Peak throughput, with empty handlers", fromRow("process-100", "perSecond", "jobs/s")],
    ["Server CPU per job in a backlog", serverCpu("ordinary-backlog")],
    [WITH_EXTRAS, serverCpu("ordinary-backlog-defined")],
    ["Server CPU per job with 200 ms handlers and 20 slots", serverCpu("ordinary-slow-20")],
    [WITH_EXTRAS, serverCpu("ordinary-slow-20-defined")],
    ["Server CPU per job that arrives alone", serverCpu("ordinary-single")],
    ["Time from an add to the job's start", latency("add to start")],
    ["Installed size, with dependencies", installedSize()],
  ];
  const rows = measures.filter((row): row is [string, Measure] => row[1] !== undefined);
  // What the table does not show.
  const bullmq = {
    "stores a tiny job without options in less memory": fromRow("memory", "40 B", "bytes"),
    "uses less client CPU with 200 ms handlers": fromRow("ordinary-slow-20", "clientUs", "µs"),
    "uses less client CPU for a plain 200 ms job than EchoMQ for one with extras": fromRow(
      "ordinary-slow-20-defined",
      "clientUs",
      "µs",
    ),
    "uses less server CPU without tenants than EchoMQ with a limit for each": serverCpu(
      "ordinary-tenant-limits-defined",
    ),
  };
  const beeQueue = {
    "is smaller to install": installedSize(),
    "runs a job that arrives alone with less CPU": singleJob("serverUs", "bee-queue, server CPU"),
    "returns a result sooner": latency("addAndWait"),
  };
  const leadsOf = (lines: Record<string, Measure | undefined>, peer: "bullmq" | "beeQueue") =>
    Object.fromEntries(Object.entries(lines).map(([text, line]) => [text, line?.[peer]]));
  const sentences = [
    lossesTo("BullMQ", leadsOf(bullmq, "bullmq")),
    lossesTo("bee-queue", leadsOf(beeQueue, "beeQueue")),
  ];
  const others = Object.values({ ...bullmq, ...beeQueue }).filter((line) => line !== undefined);
  const cells = rows.map(([title, line]) => [title, line.value, verdictOf(line.bullmq)]);
  return {
    table: [table(["Measure", "EchoMQ", "Against BullMQ"], cells), "", ...sentences].join("\n"),
    runs: [...new Set([...rows.map(([, line]) => line), ...others].flatMap(({ runs }) => runs))],
  };
}

/** The README's row beside DBOS. It names its run unless that is among those that the README has `named`. */
export function workflowSummary(named: readonly string[]): string {
  const orders = readSuite("orders");
  const leadOf = (label: string) => verdictOf(figureOf(orders, label, "Lead"));
  const cpu = `${shown(figureOf(orders, "EchoMQ", "CPU, µs"))} µs`;
  const row = ["CPU per workflow, with its record in PostgreSQL", cpu, leadOf("EchoMQ")];
  return [
    table(["Measure", "EchoMQ", `Against ${/DBOS [\d.]*\d/.exec(orders.text)?.[0]}`], [row]),
    "",
    "That is an order of four steps and a wait, with history on. It counts Node.js, Valkey and PostgreSQL.",
    "DBOS syncs each step to disk, while a power failure can lose Valkey's last second.",
    `If Valkey syncs every write too, EchoMQ is ${leadOf("EchoMQ, syncing every write")}.`,
    ...(named.includes(orders.run) ? [] : [`${orders.run}.`]),
    ...orders.caveats,
  ].join("\n");
}
