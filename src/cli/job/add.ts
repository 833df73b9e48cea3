/**
 * `echomq add`: adds one job, or one per line of a file.
 *
 * A file is validated and counted first, so a bad line stores nothing. A pipe can be read only once, so lines before a
 * bad one are added.
 */

import { Argument, type Command } from "commander";
import {
  ATTEMPTS_MAX,
  PRIORITY_MAX,
  RESULT_KEPT_MS_DEFAULT,
  RESULT_TIMEOUT_MS_DEFAULT,
} from "../../core/support/defaults.ts";
import { RATE_CLAIMS_MAX } from "../../core/support/rate.ts";
import { EXPORT_FORMAT } from "../../features/admin/transfer/export-line.ts";
import type { AddedJob } from "../../features/job/job.ts";
import type { JobOptions } from "../../features/job/job-options.ts";
import { durationOption } from "../argument/duration-option.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import { withoutAbsent } from "../argument/without-absent.ts";
import { CliError } from "../cli-error.ts";
import type { CommandContext } from "../command-context.ts";
import {
  firstContact,
  type QueueCall,
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  serverUrl,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Host, paint } from "../host.ts";
import { canReread, textChunks } from "../input/text-input.ts";
import { watchInterrupt } from "../terminal/interrupt-watch.ts";
import { printable } from "../terminal/printable.ts";
import { type Progress, ProgressDisplay } from "../terminal/progress-display.ts";
import { bulkAdd } from "./bulk-add.ts";
import { assertStorable, type JsonLine, parseJson, readJsonDocument, readJsonLines } from "./json-lines.ts";
import { printResult, resultReport } from "./result.ts";

const ADD: ServerCommandSpec = {
  name: "add",
  summary: "add a job, or one for each line of a file",
  description: "Add a job, or with --file one for each line of a file.",
  example: `add mail welcome '{"to":"ada@example.com"}'`,
  memory: "loses",
  isReadonly: false,
  mayBeAbsent: true,
};

const ADD_HELP = `  echomq add mail welcome --file addresses.ndjson --url valkey://localhost:6379
  cat one.json | echomq add mail welcome - --delay 5m

If the job ID already exists, nothing is added. The command reports duplicate and succeeds.`;

/** Maximum for `--from-line`. */
const LINE_MAX = 10 ** 12;

interface AddOptions extends ServerOptions {
  readonly file?: string;
  readonly fromLine?: number;
  readonly delay?: number;
  readonly expireIn?: number;
  readonly priority?: number;
  readonly attempts?: number;
  readonly lane?: string;
  readonly cost?: number;
  readonly id?: string;
  readonly jobId?: string;
  readonly dedupId?: string;
  readonly dedupTtl?: number;
  readonly wait?: true;
  readonly timeout?: number;
}

/** Creates the `echomq add` command. */
export function addCommand(context: CommandContext): Command {
  return serverCommand(ADD)
    .argument("<queue>", "queue name")
    .argument("<name>", "job name")
    .addArgument(new Argument("[data]", "JSON payload, or - for stdin (default: {})"))
    .option("--file <path>", "add one job per line of this JSON Lines file; - for stdin")
    .option("--from-line <n>", "start at this line of the file", wholeNumber({ min: 1, max: LINE_MAX }))
    .option("--delay <duration>", "delay before the job can run, such as 500ms, 30s, 5m", durationOption("--delay"))
    .option("--priority <n>", "0 runs first and is the default", wholeNumber({ min: 0, max: PRIORITY_MAX }))
    .option(
      "--attempts <n>",
      "failures before the job is dead (default: 3)",
      wholeNumber({ min: 1, max: ATTEMPTS_MAX }),
    )
    .option("--lane <name>", "lane to add the job to")
    .option("--cost <n>", "rate limit units used per claim (default: 1)", wholeNumber({ min: 1, max: RATE_CLAIMS_MAX }))
    .option("--id <id>", "EchoMQ job ID, which makes the add idempotent (default: generated)")
    .option("--job-id <text>", "custom job ID; adding it again while the job exists is a duplicate")
    .option("--dedup-id <text>", "skip jobs with this deduplication ID until this job finishes")
    .option(
      "--dedup-ttl <duration>",
      "deduplicate for this long, even after the job finishes",
      durationOption("--dedup-ttl"),
    )
    .option("--wait", "wait for the job to finish and print its result as JSON")
    .option(
      "--expire-in <duration>",
      "mark the job dead if it has not started this long after it is due",
      durationOption("--expire-in"),
    )
    .option("--timeout <duration>", "how long to wait, such as 30s or 5m (default: 1m)", durationOption("--timeout"))
    .addHelpText("after", ADD_HELP)
    .action(async (queue: string, name: string, data: string | undefined, options: AddOptions) => {
      const call = { context, spec: ADD, options, queue };
      // Validate before reading stdin, so the user does not type a payload in vain.
      serverUrl(call);
      if (options.timeout !== undefined && options.wait !== true) {
        throw new CliError("usage", "--timeout requires --wait");
      }
      if (options.file !== undefined) return await addFile(call, { name, data, options, path: options.file });
      if (options.fromLine !== undefined) throw new CliError("usage", "--from-line requires --file");
      if (options.wait === true) return await addAndWait(call, { name, data, options });
      await addOne(call, { name, data, options });
    });
}

/** The parsed arguments of `echomq add`. */
interface AddRequest {
  readonly name: string;
  readonly data: string | undefined;
  readonly options: AddOptions;
}

async function addOne(call: QueueCall, { name, data, options }: AddRequest): Promise<void> {
  const { context, queue } = call;
  const { host } = context;
  const payload = await payloadOf(data, host);
  const job = await withQueue(call, async (core, engine) => {
    await firstContact(engine);
    return await core.add(name, payload, jobOptions(options));
  });
  const { id, outcome, existing } = job;
  if (options.json === true) writeJson(host, { queue, id, name: job.name, outcome, state: existing?.state });
  else host.out.write(`${addedText(job, host)}\n`);
}

/** Adds one job and reports its result, or the existing job's result for a duplicate. */
async function addAndWait(call: QueueCall, { name, data, options }: AddRequest): Promise<void> {
  const { context, queue } = call;
  const payload = await payloadOf(data, context.host);
  const timeoutMs = options.timeout ?? RESULT_TIMEOUT_MS_DEFAULT;
  const { id, report } = await withQueue(call, async (core, engine) => {
    await firstContact(engine);
    const job = await core.add(name, payload, { ...jobOptions(options), keepResult: RESULT_KEPT_MS_DEFAULT });
    const id = job.existing?.id ?? job.id;
    return { id, report: await resultReport(core, id, timeoutMs) };
  });
  printResult(context, { queue, id, report, isJson: options.json === true });
}

function addedText({ id, outcome, existing }: AddedJob, { out }: Host): string {
  if (outcome === "added") return `${paint(out, "good", "added")}  ${id}`;
  const label = paint(out, "note", outcome);
  if (outcome === "duplicate") return `${label}  ${id} is already ${existing?.state}, so nothing was changed`;
  return `${label}  ${id}, which is ${existing?.state}, has the same deduplication ID, so nothing was changed`;
}

async function payloadOf(data: string | undefined, host: Host): Promise<unknown> {
  if (data === undefined) return {};
  if (data === "-") return await readJsonDocument(textChunks("-", host));
  return parseJson(data, "the payload", "bad_json");
}

/** Converts flags to job options, omitting unset ones. */
function jobOptions(options: AddOptions): JobOptions {
  const { delay, expireIn, priority, attempts, lane, cost, id, jobId, dedupId, dedupTtl } = options;
  if (dedupTtl !== undefined && dedupId === undefined) throw new CliError("usage", "--dedup-ttl requires --dedup-id");
  const deduplication =
    dedupId === undefined ? undefined : { id: dedupId, ...(dedupTtl === undefined ? {} : { ttl: dedupTtl }) };
  return withoutAbsent({ delay, expireIn, priority, attempts, lane, cost, id, jobId, deduplication });
}

/** Options that identify a single job and cannot apply to a bulk add. */
const ONE_JOB_OPTIONS = ["id", "jobId", "dedupId"] as const satisfies readonly (keyof AddOptions)[];

const ARRAY_WARNING =
  "warning: the input is one JSON array, which was added as one job. For one job per item, convert it with jq -c '.[]'\n";

/** Bulk add progress. */
interface BulkState {
  /** The number of jobs in the file; `undefined` if the input can be read only once. */
  total: number | undefined;
  added: number;
}

async function addFile(call: QueueCall, request: AddRequest & { readonly path: string }): Promise<void> {
  const { context, options, queue } = call;
  const { name, path } = request;
  const { host } = context;
  if (request.data !== undefined) throw new CliError("usage", "pass a payload or --file, not both");
  if (request.options.wait === true)
    throw new CliError("usage", "--wait applies to one job and cannot be used with --file");
  for (const [option, value] of ONE_JOB_OPTIONS.map((name) => [name, request.options[name]] as const)) {
    const flag = `--${option.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
    if (value !== undefined) throw new CliError("usage", `${flag} applies to one job and cannot be used with --file`);
  }
  const fromLine = request.options.fromLine ?? 1;
  let isArray = false;
  const lines = async function* () {
    for await (const line of readJsonLines(textChunks(path, host))) {
      if (line.line < fromLine) continue;
      assertNoExport(line);
      isArray = Array.isArray(line.value);
      yield line;
    }
  };
  const watch = watchInterrupt(host);
  const state: BulkState = { total: canReread(path) ? await countOf(lines(), watch.signal) : undefined, added: 0 };
  const display = options.json === true ? undefined : new ProgressDisplay(host, () => progressOf(state));
  try {
    await withQueue(call, async (core, engine) => {
      await firstContact(engine);
      await bulkAdd(lines(), {
        queue: core,
        name,
        options: jobOptions(request.options),
        host,
        signal: watch.signal,
        onAdded: (jobs) => {
          state.added += jobs;
        },
      });
    });
  } finally {
    display?.end();
    watch.end();
  }
  const isInterrupted = watch.signal.aborted;
  if (state.added === 0 && !isInterrupted) warnOfNoJobs(host, path, fromLine);
  if (state.added === 1 && isArray) host.error.write(ARRAY_WARNING);
  if (options.json === true) writeJson(host, { queue, name, added: state.added, isInterrupted });
  else if (isInterrupted) host.out.write(`interrupted: ${state.added} jobs were added\n`);
  else host.out.write(`${paint(host.out, "good", "added")}  ${state.added} jobs to ${printable(queue)}\n`);
  context.setExitCode(isInterrupted ? EXIT.interrupted : EXIT.ok);
}

/** Not an error, because a scheduled script may have nothing to add. */
function warnOfNoJobs(host: Host, path: string, fromLine: number): void {
  const why = fromLine > 1 ? `has no jobs from line ${fromLine} on` : "is empty";
  host.error.write(`warning: ${path === "-" ? "the input" : printable(path)} ${why}, so nothing was added\n`);
}

/** Reads and checks every line. */
async function countOf(lines: AsyncIterable<JsonLine>, signal: AbortSignal): Promise<number> {
  let count = 0;
  for await (const line of lines) {
    if (signal.aborted) break;
    assertStorable(line);
    count++;
  }
  return count;
}

/** An export is JSON Lines too, but its lines are not payloads. */
function assertNoExport({ line, value }: JsonLine): void {
  if (line === 1 && (value as { readonly format?: unknown } | null)?.format === EXPORT_FORMAT) {
    throw new CliError("usage", "the input is an export: load it with echomq import", { code: "bad_line" });
  }
}

function progressOf({ total, added }: BulkState): Progress {
  if (total === undefined) return { share: undefined, text: `${added} jobs` };
  return { share: total === 0 ? 1 : added / total, text: `${added} of ${total} jobs` };
}
