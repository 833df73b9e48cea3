/** The README's table: a few figures of EchoMQ with Lua, and how they compare with BullMQ's and bee-queue's. */

import { shown } from "../report.mjs";
import { table } from "../steps/table.mjs";
import { figureOf, readRow, readSuite } from "./results.mjs";

/** `lead` is how many times better EchoMQ is. A loss is bold. */
export function verdictOf(lead) {
  if (lead === undefined) return "";
  const times = Math.max(lead, 1 / lead).toFixed(1);
  if (times === "1.0") return "the same";
  return lead > 1 ? `${times}× better` : `**${times}× worse**`;
}

function fromRow(name, figure, unit) {
  const { lines, run } = readRow(name);
  const { median, ratio } = lines.find((line) => line.figure === figure).cells.lua;
  return { value: `${shown(median)} ${unit}`, bullmq: figure === "perSecond" ? ratio : 1 / ratio, runs: [run] };
}

function singleJob(figure, beeQueueHeading) {
  const line = fromRow("ordinary-single", figure, "µs");
  const features = readSuite("features");
  const beeQueue = figureOf(features, "ordinary-single", beeQueueHeading);
  return { ...line, beeQueue, runs: [...line.runs, features.run] };
}

function latency(label) {
  const features = readSuite("features");
  const [us, bullmq, beeQueue] = ["EchoMQ, µs", "BullMQ, ratio", "bee-queue, ratio"].map((heading) =>
    figureOf(features, label, heading),
  );
  return { value: `${shown(us)} µs`, bullmq, beeQueue, runs: [features.run] };
}

function installedSize() {
  const size = readSuite("size");
  const [ours, bullmq, beeQueue] = ["EchoMQ", "BullMQ", "bee-queue"].map((heading) =>
    figureOf(size, "Installed with dependencies, MB", heading),
  );
  return { value: `${shown(ours)} MB`, bullmq: bullmq / ours, beeQueue: beeQueue / ours, runs: [size.run] };
}

/** Returns the table, and the different runs that its figures came from. There should be only one. */
export function summary() {
  const lines = Object.entries({
    "Peak throughput, with empty handlers": fromRow("process-100", "perSecond", "jobs/s"),
    "Server CPU per job in a backlog": fromRow("ordinary-backlog", "serverUs", "µs"),
    "The same, shared fairly among 100 tenants": fromRow("ordinary-backlog-lanes", "serverUs", "µs"),
    "Server CPU per job that arrives alone": singleJob("serverUs", "bee-queue, server CPU"),
    "Node.js CPU per job that arrives alone": singleJob("clientUs", "bee-queue, client CPU"),
    "Time from an add to the job's start": latency("add to start"),
    "Time from an add to its result": latency("addAndWait"),
    "Memory per waiting job of 40 bytes": fromRow("memory", "40 B", "bytes"),
    "Installed size, with dependencies": installedSize(),
  });
  const rows = lines.map(([title, { value, bullmq, beeQueue }]) => [
    title,
    value,
    verdictOf(bullmq),
    verdictOf(beeQueue),
  ]);
  return {
    table: table(["Measure", "EchoMQ", "Against BullMQ", "Against bee-queue"], rows),
    runs: [...new Set(lines.flatMap(([, { runs }]) => runs))],
  };
}
