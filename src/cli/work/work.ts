/**
 * `echomq work`: a complete worker process with signal handling, health checks and failure logs.
 *
 * The handler module may keep the process alive, so an exit is forced one second after the worker closes.
 */

import { Argument, InvalidArgumentError, Option } from "commander";
import { CONCURRENCY_DEFAULT, CONCURRENCY_MAX, WORKER_CLOSE_MS_DEFAULT } from "../../core/support/defaults.ts";
import { durationText } from "../../core/support/duration-text.ts";
import { isWarningCode, WARNING_CODES, type WarningCode } from "../../core/support/mistake-log.ts";
import { definitionFor } from "../../features/job/definition.ts";
import { workerHistory } from "../../runtime/history/open-history.ts";
import { SandboxHost } from "../../runtime/sandbox/sandbox-host.ts";
import { SANDBOX_MODES, type SandboxMode } from "../../runtime/sandbox/sandbox-options.ts";
import type { PrometheusMetrics } from "../../runtime/telemetry/prometheus.ts";
import { addressOption } from "../argument/address-option.ts";
import { durationFlag } from "../argument/duration-option.ts";
import { flushSpans, type TraceFlag, traceOption, tracingOf } from "../argument/trace-option.ts";
import { countOption } from "../argument/whole-number.ts";
import { defineQueueCommand } from "../connection/define-command.ts";
import {
  openCallEngine,
  type QueueCall,
  type ServerOptions,
  serverUrl,
  writeJson,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Host, paint } from "../host.ts";
import { definitionsOption, loadDefinitions, queueIn } from "../input/definition-module.ts";
import { moduleFile } from "../input/user-module.ts";
import { queueMetrics } from "../metrics/queue-reading.ts";
import { hostLogger } from "../terminal/host-logger.ts";
import { printable } from "../terminal/printable.ts";
import type { ListenAddress } from "../text-server.ts";
import { loadHandler } from "./handler-module.ts";
import { serveHealth } from "./health-server.ts";
import { WorkRun, type WorkSignal, type WorkTally } from "./work-run.ts";

const WORK_HELP = `
SIGTERM or Ctrl-C stops claiming jobs and finishes active ones. After --timeout, unfinished jobs are requeued without
using an attempt. A second signal exits immediately. The exit code is 0 after SIGTERM, 130 after Ctrl-C.
If stdout becomes unwritable, the worker shuts down gracefully with exit code 1.
GET /healthz returns 200 while the worker is consuming, otherwise 503 with the reason. GET /livez returns 503 only
when a restart would help, never for a server outage. GET /metrics returns Prometheus metrics if
@prometheus-io/client or prom-client is installed.`;

/** Losing stdout counts as a failure, so that a supervisor restarts the worker. */
const EXIT_OF: Readonly<Record<WorkSignal, number>> = {
  SIGTERM: EXIT.ok,
  SIGINT: EXIT.interrupted,
  SIGPIPE: EXIT.failed,
};

/** Interval for printing changed counts, in ms. */
const NUMBERS_EVERY_MS = 10_000;

interface WorkOptions extends ServerOptions, TraceFlag {
  readonly concurrency: number;
  readonly health?: ListenAddress;
  readonly sandbox?: SandboxMode;
  readonly silenceWarnings?: readonly WarningCode[];
  readonly timeout: number;
}

export const workCommand = defineQueueCommand<WorkOptions>({
  name: "work",
  summary: "run a worker from a handler module",
  description:
    "Process jobs with a module's default export: a function (job, context) => result, or an object of such " +
    "functions by job name. Jobs without a matching handler are requeued.",
  example: "work mail ./send.mjs --concurrency 20 --health 8080",
  storesJobs: true,
  isReadonly: false,
  usesHistory: true,
  role: "application",
  declare: (command) =>
    command
      .addArgument(new Argument("<module>", "path of the module"))
      .addOption(countOption("--concurrency <n>", "jobs at once", CONCURRENCY_MAX).default(CONCURRENCY_DEFAULT))
      .option(
        "--health <[host:]port>",
        "serve /healthz, /livez and /metrics here (default host: 127.0.0.1; port 0 picks a free one)",
        addressOption("specify a port or host:port."),
      )
      .addOption(
        durationFlag("--timeout", "time allowed for active jobs to finish at shutdown").default(
          WORKER_CLOSE_MS_DEFAULT,
          durationText(WORKER_CLOSE_MS_DEFAULT),
        ),
      )
      .addOption(
        new Option("--sandbox [mode]", "run handlers in child processes or worker threads")
          .choices(SANDBOX_MODES)
          .argParser(readMode)
          .preset("process"),
      )
      .option(
        "--silence-warnings <codes>",
        "do not log these warnings about likely mistakes, separated by commas",
        readCodes,
      )
      .addOption(definitionsOption())
      .addOption(traceOption())
      .addHelpText("after", WORK_HELP),
  run: work,
});

/** A bare `--sandbox` before the arguments takes the queue's name as its mode. */
function readMode(text: string): string {
  if ((SANDBOX_MODES as readonly string[]).includes(text)) return text;
  throw new InvalidArgumentError(`Use ${SANDBOX_MODES.join(" or ")}, or put --sandbox after the queue and module.`);
}

/** A repeated flag adds to the `earlier` codes. */
function readCodes(text: string, earlier: readonly WarningCode[] = []): WarningCode[] {
  const codes = text.split(",").map((code) => code.trim());
  if (codes.every((code) => isWarningCode(code))) return [...earlier, ...codes];
  throw new InvalidArgumentError(`The codes are ${WARNING_CODES.join(", ")}.`);
}

async function work(call: QueueCall<WorkOptions>, module: string): Promise<void> {
  const { host, options, queue } = call;
  serverUrl(call);
  call.noteUserCode();
  const definitions = await loadDefinitions(options, call);
  const source = queueIn(definitions, queue);
  const handler =
    options.sandbox === undefined ? await loadHandler(module) : new SandboxHost(moduleFile(module), options.sandbox);
  const logger = hostLogger(host);
  let run: WorkRun | undefined;
  let metrics: PrometheusMetrics | string | undefined;
  const sources = { health: () => run?.health(), metrics: () => metrics };
  const health = options.health === undefined ? undefined : await serveHealth(options.health, sources);
  const isJson = options.json === true;
  const print = (text: string) => (isJson ? undefined : host.out.write(`${text}\n`));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => flushSpans(options));
  cleanUp.defer(() => (typeof metrics === "object" ? metrics.stop() : undefined));
  cleanUp.defer(() => health?.close());
  const engine = openCallEngine({ ...call, logger });
  cleanUp.defer(() => engine.close());
  const history = workerHistory(options.history, { engine, definition: definitionFor(source, handler), env: host.env });
  cleanUp.defer(() => history?.close());
  if (health !== undefined) metrics = queueMetrics(engine, queue);
  const { concurrency, silenceWarnings = [] } = options;
  run = new WorkRun({
    queue: source,
    handler,
    engine,
    host,
    worker: { queues: definitions ?? [], concurrency, history, logger, silenceWarnings, ...tracingOf(options) },
    closeMs: options.timeout,
    onNote: isJson
      ? undefined
      : ({ kind, text }) => print(`${paint(host.out, kind === "dead" ? "bad" : "note", kind)}  ${text}`),
  });
  print(`working on ${printable(queue)} with ${printable(module)}, ${concurrency} at once`);
  if (health !== undefined) print(`health at ${health.url}`);
  const stopPrinting = printCounts(run.tally, host, print);
  const signal = await run.untilSignal().finally(stopPrinting);
  if (isJson) writeJson(host, { queue, signal, ...run.tally });
  else print(`closed  ${tallyText(run.tally)}`);
  call.setExitCode(EXIT_OF[signal]);
}

/** Prints counts periodically. Returns a function that stops it. */
function printCounts(tally: WorkTally, host: Host, print: (text: string) => void): () => void {
  let printed = tallyText(tally);
  return host.every(NUMBERS_EVERY_MS, () => {
    const text = tallyText(tally);
    if (text !== printed) print(text);
    printed = text;
  });
}

function tallyText({ completed, retries, dead, lost }: WorkTally): string {
  return `completed ${completed}, retries ${retries}, dead ${dead}${lost === 0 ? "" : `, leases lost ${lost}`}`;
}
