/** `echomq http`: serves the HTTP API. It loads lazily to keep other commands fast. */

import { Queue } from "../../api/queue.ts";
import { PAYLOAD_BYTES_MAX_DEFAULT, WORKER_CLOSE_MS_DEFAULT } from "../../core/support/defaults.ts";
import { BODY_BYTES_DEFAULT } from "../../integrations/http/options.ts";
import { listenHttp } from "../../runtime/platform/listen-http.ts";
import { endStreams } from "../../runtime/platform/open-streams.ts";
import { ServerDrain } from "../../runtime/platform/server-drain.ts";
import { withListenOptions } from "../argument/address-option.ts";
import { encodingOption } from "../argument/encoding-option.ts";
import { historyUrl } from "../argument/history-option.ts";
import { givenText } from "../argument/non-empty-text.ts";
import { flushSpans, type TraceFlag, traceOption, tracingOf } from "../argument/trace-option.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import { CliError } from "../cli-error.ts";
import { defineServerCommand } from "../connection/define-command.ts";
import {
  firstContactOrWarn,
  openCallEngine,
  type ServerCall,
  type ServerOptions,
  writeOutput,
} from "../connection/server-command.ts";
import { definitionsOption, loadDefinitions, queueIn } from "../input/definition-module.ts";
import { readPassword } from "../input/password-file.ts";
import { hostLogger } from "../terminal/host-logger.ts";
import { untilSignal } from "../terminal/interrupt-watch.ts";
import type { ListenAddress } from "../text-server.ts";

const TOKEN_VARIABLE = "ECHOMQ_HTTP_TOKEN";

interface Options extends ServerOptions, ListenAddress, TraceFlag {
  readonly queue?: string[];
  readonly tokenFile?: string;
  readonly bodyLimit: number;
}

export const httpCommand = defineServerCommand<Options>({
  name: "http",
  summary: "serve an HTTP API for adding jobs",
  description: `Serve an HTTP API that adds, reads, watches and cancels jobs. It requires a token from --token-file or ${TOKEN_VARIABLE}.`,
  example: "http --queue mail",
  storesJobs: true,
  isReadonly: false,
  usesHistory: true,
  role: "application",
  declare: (command) =>
    withListenOptions(
      command
        .option("--queue <names...>", "queues to serve (default: all of --definitions)")
        .addOption(definitionsOption())
        .addOption(traceOption()),
      4200,
    )
      .option("--token-file <path>", "file whose first line is the token", givenText("the path of a file"))
      .addOption(encodingOption("--token-file"))
      .option(
        "--body-limit <bytes>",
        "maximum size of a request",
        wholeNumber({ min: 1, max: PAYLOAD_BYTES_MAX_DEFAULT }),
        BODY_BYTES_DEFAULT,
      ),
  run,
});

async function run(call: ServerCall<Options>): Promise<void> {
  const { host, options } = call;
  const definitions = await loadDefinitions(options, call);
  const served = options.queue?.map((name) => queueIn(definitions, name)) ?? definitions;
  if (served === undefined) throw new CliError("usage", "--queue or --definitions is required");
  const token = await readPassword(options.tokenFile, TOKEN_VARIABLE, call);
  if (token === undefined)
    throw new CliError("usage", `a token is required: set ${TOKEN_VARIABLE} or pass --token-file`);
  const { createHttpApi } = await import("../../integrations/http/index.ts");
  const logger = hostLogger(host);
  const engine = openCallEngine({ ...call, logger });
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => flushSpans(options));
  cleanUp.defer(() => engine.close());
  const queues: Queue[] = [];
  // Together, because each may wait out an outage.
  cleanUp.defer(async () => void (await Promise.all(queues.map((queue) => queue.close()))));
  for (const source of new Set(served))
    queues.push(new Queue(source, { connection: engine, history: historyUrl(call), logger, ...tracingOf(options) }));
  const api = createHttpApi({ queues, token, bodyLimit: options.bodyLimit, logger });
  await firstContactOrWarn(engine, logger);
  const { server, url } = await listenHttp(api.node, options);
  const drain = new ServerDrain(server, engine.ports.clock);
  writeOutput(call, { url }, `API:     ${url}\nOpenAPI: ${url}openapi.json\n`);
  await untilSignal(call);
  const allowStreams = endStreams();
  await drain.close(WORKER_CLOSE_MS_DEFAULT).finally(allowStreams);
}
