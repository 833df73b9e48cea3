/** `echomq relay`: runs an outbox relay until it receives a signal. */

import { Option } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { onFatalError } from "../../core/engine/fatal-error.ts";
import { borrowed } from "../../core/support/engine-lease.ts";
import { outboxMigration } from "../../integrations/outbox/migration.ts";
import { RelayCore, type RelayOptions } from "../../integrations/outbox/relay.ts";
import { causeText } from "../../protocol/cause-text.ts";
import { EchoMQError } from "../../protocol/errors.ts";
import { addressOption } from "../argument/address-option.ts";
import { durationFlag } from "../argument/duration-option.ts";
import { defineServerCommand } from "../connection/define-command.ts";
import {
  type ServerCall,
  type ServerOptions,
  withEngine,
  writeJson,
  writeOutput,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import type { InterruptSignal } from "../host.ts";
import { hostLogger } from "../terminal/host-logger.ts";
import type { ListenAddress } from "../text-server.ts";
import { serveMetrics } from "./metrics-server.ts";
import { openDatabase } from "./open-database.ts";

interface Flags extends ServerOptions, Pick<RelayOptions, "pollInterval"> {
  readonly database?: string;
  readonly databaseSchema?: string;
  readonly listen: boolean;
  readonly notify: boolean;
  readonly metrics?: ListenAddress;
  readonly retryFailed?: boolean;
  readonly printMigration?: "postgres" | "sqlite";
}

export const relayCommand = defineServerCommand<Flags>({
  name: "relay",
  summary: "enqueue jobs from a SQL outbox table",
  description:
    "Move committed jobs from the outbox table to their queues until SIGTERM or Ctrl-C. " +
    "Needs pg or better-sqlite3 installed in the current project.",
  example: "relay --database postgres://localhost/app",
  storesJobs: true,
  isReadonly: false,
  role: "application",
  declare: (command) =>
    command
      .option("--database <url>", "postgres://... or sqlite:<path> (default: DATABASE_URL)")
      .option(
        "--database-schema <name>",
        "PostgreSQL schema of the tables (default: the URL's ?schema=, or search_path)",
      )
      .addOption(durationFlag("--poll-interval", "idle polling interval (default: 1s, or 50ms on SQLite)"))
      .option("--no-listen", "only poll, without LISTEN")
      .option("--no-notify", "with --print-migration, omit the trigger that serializes commits")
      .option(
        "--metrics <[host:]port>",
        "serve Prometheus metrics at /metrics (default host: 127.0.0.1)",
        addressOption("Use a port or host:port."),
      )
      .option("--retry-failed", "at startup, retry the rows that were set aside")
      .addOption(
        new Option("--print-migration <dialect>", "print the SQL that creates the tables and exit").choices([
          "postgres",
          "sqlite",
        ]),
      ),
  async run(call) {
    const { options } = call;
    if (options.printMigration === undefined) return await openAndRun(call);
    const sql = outboxMigration(options.printMigration, {
      notify: options.notify,
      databaseSchema: options.databaseSchema,
    });
    writeOutput(call, { sql }, sql);
  },
});

async function openAndRun(call: ServerCall<Flags>): Promise<void> {
  const { host, options } = call;
  const { listen, pollInterval } = options;
  await withEngine({ ...call, logger: hostLogger(host) }, async (engine) => {
    const opened = openDatabase(options.database ?? host.env["DATABASE_URL"] ?? "");
    await using cleanUp = new AsyncDisposableStack();
    cleanUp.defer(() => opened.close());
    await using relay = new RelayCore(borrowed(engine), {
      database: opened.database,
      databaseSchema: options.databaseSchema ?? (await opened.findSchema?.().catch(throwUnreadable)),
      listen,
      ...(pollInterval === undefined ? {} : { pollInterval }),
    });
    await relayUntilSignal(call, relay, engine);
  });
}

function throwUnreadable(cause: unknown): never {
  const advice = "Check --database and --database-schema, and create the tables with the SQL from --print-migration.";
  throw new EchoMQError("invalid_connection", `Could not read the outbox: ${causeText(cause)}. ${advice}`, { cause });
}

async function relayUntilSignal(call: ServerCall<Flags>, relay: RelayCore, engine: Engine): Promise<void> {
  const { host, options } = call;
  const print = (text: string) => (options.json === true ? undefined : host.out.write(`${text}\n`));
  let relayed = 0;
  relay.on("relayed", (count) => {
    relayed += count;
  });
  await relay.stats().catch(throwUnreadable);
  if (options.retryFailed === true) print(`retrying ${await relay.retryFailed()} rows`);
  const server = options.metrics === undefined ? undefined : await serveMetrics(options.metrics, () => relay.stats());
  const signal = await new Promise<InterruptSignal>((resolve, reject) => {
    const stop = host.onInterrupt((received) => {
      stop();
      resolve(received);
    });
    onFatalError(engine, (error) => {
      stop();
      reject(error instanceof Error ? error : new Error(causeText(error)));
    });
    print(server === undefined ? "relaying" : `relaying, metrics on port ${server.port}`);
  }).finally(() => void server?.close());
  await relay.close();
  if (options.json === true) writeJson(host, { signal, relayed });
  print(`closed  relayed ${relayed}`);
  call.setExitCode(signal === "SIGINT" ? EXIT.interrupted : EXIT.ok);
}
