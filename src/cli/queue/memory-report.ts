/** The part of `echomq doctor` that says how full the server is, and what takes its memory. */

import type { Engine } from "../../core/engine/engine.ts";
import { readEach } from "../../features/command/job-place.ts";
import { readQueueNames } from "../../features/command/queue-names.ts";
import { counted } from "../../features/health/queue-check.ts";
import { estimateOutsideJobs, type KindSize, type OutsideJobs } from "../../features/memory/outside-jobs.ts";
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
import { type Output, paint } from "../host.ts";
import { jobCount, printable, shellWord } from "../terminal/printable.ts";
import { sizeText } from "../terminal/size-text.ts";

/** What takes a smaller share of `maxmemory` is not worth any advice. */
const NEGLIGIBLE_SHARE = 0.01;

/** The most rows for memory outside jobs. `--json` has them all. */
const KIND_ROWS_MAX = 10;

/** The name of each kind of key, and how to have less of it. */
const KINDS: Record<KindSize["kind"], readonly [label: string, advice: string]> = {
  output: ["live output of deleted jobs", "live output expires by itself: to keep less, shorten keepOutput"],
  results: [
    "kept results",
    "kept results expire by themselves: to keep less, shorten keepResult or return a reference",
  ],
  receipts: ["receipts and message keys", "receipts expire by themselves: do not delete them, or work can run twice"],
  deduplication: ["deduplication IDs", "a deduplication ID stays for its ttl: to keep fewer, shorten that"],
  events: ["stored events", "to store fewer events, pass a lower maxBytes to keepEvents"],
  streams: ["streams", "to limit a stream, set maxLength or maxAge on its writer; both also delete unread records"],
};

const REST_ADVICE =
  "most of the memory was not measured: look for large keys with valkey-cli --memkeys, also in other databases";

/** `outsideJobs` is there from 80%, if the ACL user may scan. */
type Measured = ServerMemory & { readonly sizes: readonly StateSize[]; readonly outsideJobs?: OutsideJobs };

/** `null` if the server has no `maxmemory` or does not allow `INFO`. */
export type MemoryReport = Measured | null;

/** The queue that refuses adds is often not the one that has filled the server, so low memory brings in the others. */
export async function readMemoryReport(engine: Engine, queue: string): Promise<MemoryReport> {
  const memory = await readServerMemory(engine, queue);
  if (memory === undefined) return null;
  if (!isMemoryLow(memory)) return { ...memory, sizes: await estimateSizes(engine, [queue]) };
  const others = await queuesWithLowMemory(engine).catch(skipUnreadable);
  const sizes = await estimateSizes(engine, [...new Set([queue, ...others])]);
  const [outsideJobs] = await estimateOutsideJobs(engine, queue, sizes).then((found) => [found], skipUnreadable);
  return { ...memory, sizes, ...(outsideJobs && { outsideJobs }) };
}

async function queuesWithLowMemory(engine: Engine): Promise<string[]> {
  const names = (await readQueueNames(engine, { scan: "never" })).slice(0, COUNTED_QUEUES_MAX);
  if (engine.isCluster !== true) return names;
  // Another primary that is down must not fail the check of this queue.
  const memories = await readEach(names, (name) => readServerMemory(engine, name).catch(() => undefined));
  return names.filter((_, at) => isMemoryLow(memories[at]));
}

export function memoryLines(report: MemoryReport, out: Output): string[] {
  if (report === null) {
    const reason = "A server needs maxmemory and INFO for that, and a folder needs a running application.";
    return [paint(out, "faint", `memory: not watched. ${reason}`)];
  }
  const { usedBytes, maxBytes, sizes, outsideJobs } = report;
  const head = `${report.isDisk ? "disk" : "memory"}: ${sizeText(usedBytes)} of ${sizeText(maxBytes)}`;
  const { sizes: kinds = [], foreignKeys = 0, queuesElsewhere = [] } = outsideJobs ?? {};
  const rows = sizes.map(({ queue, state, jobs, bytes }) =>
    rowText(
      bytes,
      `${queue}: ${jobCount(jobs, state)}${queuesElsewhere.includes(queue) ? ", on another primary" : ""}`,
    ),
  );
  if (!isMemoryLow(report)) return [head, ...rows];
  for (const { queue, kind, bytes } of kinds.slice(0, KIND_ROWS_MAX))
    rows.push(rowText(bytes, `${queue}: ${KINDS[kind][0]}`));
  const jobs = sizes.filter(({ queue }) => !queuesElsewhere.includes(queue));
  const restBytes = usedBytes - totalBytes([...jobs, ...kinds]);
  const foreign = foreignKeys === 0 ? "" : `, including ${counted(foreignKeys, "key")} of other applications`;
  if (restBytes > 0) rows.push(rowText(restBytes, `not measured${foreign}`));
  const advice = [`to make room, ${raiseText(report)}${jobAdvice(jobs, maxBytes)}`, ...kindAdvice(kinds, maxBytes)];
  if (restBytes > usedBytes / 2 && !report.isHeap && !report.isDisk) advice.push(REST_ADVICE);
  return [
    paint(out, "bad", `${head}; ${usageText(report)}`),
    ...rows,
    ...advice.map((line) => paint(out, "note", printable(line))),
  ];
}

function rowText(bytes: number, what: string): string {
  return `  about ${sizeText(bytes).padStart(7)}  ${printable(what)}`;
}

function jobAdvice(jobs: readonly StateSize[], maxBytes: number): string {
  const [largest] = jobs;
  if (largest !== undefined && largest.bytes >= maxBytes * NEGLIGIBLE_SHARE) {
    const command = `echomq clean ${shellWord(largest.queue)} --state ${largest.state}`;
    if (largest.state === "completed") return `, or delete completed jobs: ${command}`;
    if (largest.state === "dead") return `, or delete dead jobs if you will not retry them: ${command}`;
  }
  if (totalBytes(jobs) < maxBytes * NEGLIGIBLE_SHARE) return "";
  return ", or let workers drain the queues, or delete jobs with echomq clean <queue> <state>";
}

function kindAdvice(sizes: readonly KindSize[], maxBytes: number): string[] {
  return [...new Set(sizes.map(({ kind }) => kind))]
    .filter((kind) => totalBytes(sizes.filter((size) => size.kind === kind)) >= maxBytes * NEGLIGIBLE_SHARE)
    .map((kind) => KINDS[kind][1]);
}

function totalBytes(sizes: readonly { readonly bytes: number }[]): number {
  return sizes.reduce((sum, { bytes }) => sum + bytes, 0);
}
