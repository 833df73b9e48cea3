/**
 * `echomq check-replay`: lists the workflows and data that a handler module would not accept, before it is deployed.
 */

import { borrowed } from "../../core/support/engine-lease.ts";
import { importChunks } from "../../features/admin/transfer/import-queues.ts";
import type { UntypedQueue } from "../../features/job/definition.ts";
import { QueueCore } from "../../features/queue/queue.ts";
import { type ReplayReport, replayWorkflows } from "../../features/replay-check/check-replay.ts";
import type { DataReport } from "../../features/replay-check/data-check.ts";
import { failsJobs } from "../../features/replay-check/data-findings.ts";
import { nodePorts } from "../../runtime/platform/node-ports.ts";
import { encodingOption } from "../argument/encoding-option.ts";
import { defineQueueCommand } from "../connection/define-command.ts";
import { type ServerOptions, withQueue, writeOutput } from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Host, paint } from "../host.ts";
import { definitionsOption, loadDefinitions, queueIn } from "../input/definition-module.ts";
import { withinHeap } from "../input/heap-limit.ts";
import { textChunks } from "../input/text-input.ts";
import { countText, jobCount, printable } from "../terminal/printable.ts";
import { ProgressDisplay } from "../terminal/progress-display.ts";
import { loadHandler } from "./handler-module.ts";

/** How many mismatches the text lists. */
const LISTED_MAX = 20;

/** A check of fewer jobs shows no progress. */
const PROGRESS_JOBS_MIN = 100;

interface CheckOptions extends ServerOptions {
  readonly export?: string;
  readonly strict?: boolean;
}

export const checkReplayCommand = defineQueueCommand<CheckOptions>({
  name: "check-replay",
  summary: "check new code against stored jobs and workflows",
  description:
    "Replay a queue's unfinished workflows against a handler module, as echomq work loads it. List those that would " +
    "be blocked, and count jobs by version. Exits with 1 if any would be blocked, or if the module handles none of them. " +
    "With a definition, also check unfinished jobs, unread messages and schedulers against its names and schemas, " +
    "and exit with 1 if a job or scheduler has invalid data. " +
    "The code between steps runs, but no step's function does, and nothing is written. Steps that a job has not reached are not checked.",
  example: "check-replay orders ./order.mjs",
  isReadonly: true,
  declare: (command) =>
    command
      .argument("<module>", "path of the module")
      .option("--export <file>", "read the queue from a file that echomq export wrote, instead of a server")
      .addOption(encodingOption("--export"))
      .option("--strict", "also exit with 1 for an unknown name, an invalid message or any other finding")
      .addOption(definitionsOption()),
  async run(call, module: string) {
    const { host, options, queue } = call;
    call.noteUserCode();
    const queues = await loadDefinitions(options, call);
    const source = queueIn(queues, queue);
    const handler = await loadHandler(module);
    const check = (core: QueueCore) =>
      withProgress(host, (onProgress) => replayWorkflows(core, handler, { queues: queues ?? [] }, onProgress));
    const report =
      options.export === undefined
        ? await withQueue(call, check)
        : await checkExport(withinHeap(textChunks(options.export, host, options.encoding)), source, check);
    const isIncomplete = report.unhandledNames.length > 0 && (report.checked === 0 || options.strict === true);
    const hasBadData = report.data?.findings.some((finding) => options.strict === true || failsJobs(finding));
    const hasPassed = report.blockedCount === 0 && !isIncomplete && hasBadData !== true;
    writeOutput(call, { queue, ...report }, reportText(report, host, { hasPassed }));
    call.setExitCode(hasPassed ? EXIT.ok : EXIT.failed);
  },
});

/** Progress goes to stderr, so that stdout has only the report. */
async function withProgress(
  host: Host,
  check: (onProgress: (jobsRead: number) => void) => Promise<ReplayReport>,
): Promise<ReplayReport> {
  let read = 0;
  const progress = () => ({ share: undefined, text: read < PROGRESS_JOBS_MIN ? "" : `read ${jobCount(read)}` });
  using _ = new ProgressDisplay({ ...host, out: host.error }, progress);
  return await check((count) => {
    read = count;
  });
}

async function checkExport(
  chunks: AsyncIterable<Uint8Array>,
  source: string | UntypedQueue,
  check: (queue: QueueCore) => Promise<ReplayReport>,
): Promise<ReplayReport> {
  const { EmbeddedEngine } = await import("../../storage/embedded/embedded-engine.ts");
  const engine = new EmbeddedEngine({ ports: nodePorts() });
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => engine.close());
  await using queue = new QueueCore(source, borrowed(engine));
  await importChunks(engine, chunks, { queues: [queue.name] });
  return await check(queue);
}

function dataLines({ jobs, messages, schedulers, findings }: DataReport): string[] {
  const lines = findings.map((finding) => {
    const { name, count, subject, cause, example } = finding;
    return `${failsJobs(finding) ? "error" : "warning"}  ${name}  ${countText(count, subject)}  ${cause} (see ${example})`;
  });
  return [
    ...lines,
    `checked the data of ${countText(jobs, "job")}, ${countText(messages, "message")} and ${countText(schedulers, "scheduler")}`,
  ];
}

function reportText(
  { checked, blockedCount, blocked, versions, unhandledNames, data }: ReplayReport,
  { out }: Host,
  { hasPassed }: { readonly hasPassed: boolean },
): string {
  const lines = [
    ...versions.map(({ name, version, count }) => `${name}  version ${version}  ${jobCount(count)}`),
    ...unhandledNames.map((name) => `${name}  not checked: the module has no handler for it`),
    ...blocked.slice(0, LISTED_MAX).map(({ id, name, message }) => `${id}  ${name}  ${message}`),
    ...(blockedCount > LISTED_MAX ? [`and ${blockedCount - LISTED_MAX} more`] : []),
    ...(data === undefined ? [] : dataLines(data)),
  ];
  const invalid = data?.invalidCount ? `; ${data.invalidCount} with invalid data would fail` : "";
  const verdict = paint(
    out,
    hasPassed ? "good" : "bad",
    `checked ${jobCount(checked)}: ${blockedCount} would be blocked${unhandledNames.length > 0 ? ", and others were not checked" : ""}${invalid}`,
  );
  return `${[...lines.map((line) => printable(line)), verdict].join("\n")}\n`;
}
