/** The part of `echomq doctor` that says how full the server is, and which jobs take its memory. */

import type { Engine } from "../../core/engine/engine.ts";
import { readEach } from "../../features/command/job-place.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import {
  COUNTED_QUEUES_MAX,
  estimateSizes,
  type StateSize,
  skipUnreadable,
} from "../../features/memory/queue-sizes.ts";
import {
  isMemoryLow,
  raiseText,
  readServerMemory,
  type ServerMemory,
  usageText,
} from "../../features/memory/server-memory.ts";
import { sizeText } from "../demo/summary.ts";
import { type Output, paint } from "../host.ts";
import { jobCount, printable, shellWord } from "../terminal/printable.ts";

/** Jobs that take a smaller share of `maxmemory` are not worth deleting. */
const NEGLIGIBLE_SHARE = 0.01;

/** `null` if the server has no `maxmemory` or does not allow `INFO`. */
type MemoryReport = (ServerMemory & { readonly sizes: readonly StateSize[] }) | null;

/** The queue that refuses adds is often not the one that has filled the server, so low memory brings in the others. */
export async function readMemoryReport(engine: Engine, queue: string): Promise<MemoryReport> {
  const memory = await readServerMemory(engine, queue);
  if (memory === undefined) return null;
  const others = isMemoryLow(memory) ? await queuesWithLowMemory(engine).catch(skipUnreadable) : [];
  return { ...memory, sizes: await estimateSizes(engine, [...new Set([queue, ...others])]) };
}

async function queuesWithLowMemory(engine: Engine): Promise<string[]> {
  const names = (await readQueueNames(engine, { scan: "never" })).slice(0, COUNTED_QUEUES_MAX);
  if (engine.isCluster !== true) return names;
  // Another primary that is down must not fail the check of this queue.
  const memories = await readEach(names, (name) => readServerMemory(engine, name).catch(() => undefined));
  return names.filter((_, at) => isMemoryLow(memories[at]));
}

function adviceFor(largest: StateSize | undefined, maxBytes: number): string {
  if (largest !== undefined && largest.bytes >= maxBytes * NEGLIGIBLE_SHARE) {
    const command = `echomq clean ${shellWord(largest.queue)} --state ${largest.state}`;
    if (largest.state === "completed") return `delete completed jobs: ${command}`;
    if (largest.state === "dead") return `delete dead jobs if you will not retry them: ${command}`;
  }
  return "let workers drain the queues, or delete jobs with echomq clean <queue> <state>";
}

export function memoryLines(report: MemoryReport, out: Output): string[] {
  if (report === null)
    return [paint(out, "faint", "memory: not watched, because the server has no maxmemory or does not allow INFO")];
  const { usedBytes, maxBytes, sizes } = report;
  const head = `${report.isDisk ? "disk" : "memory"}: ${sizeText(usedBytes)} of ${sizeText(maxBytes)}`;
  const rows = sizes.map(
    ({ queue, state, jobs, bytes }) =>
      `  about ${sizeText(bytes).padStart(7)}  ${printable(queue)}: ${jobCount(jobs, state)}`,
  );
  if (!isMemoryLow(report)) return [head, ...rows];
  return [
    paint(out, "bad", `${head}; ${usageText(report)}`),
    ...rows,
    paint(out, "note", printable(`${raiseText(report)}, or ${adviceFor(sizes[0], maxBytes)}`)),
  ];
}
