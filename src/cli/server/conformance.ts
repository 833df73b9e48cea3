/**
 * `echomq conformance`: runs the project's compatibility scenarios against any server or proxy.
 *
 * Scenarios use their own queues and purge them.
 */

import { Command } from "commander";
import type { Engine } from "../../core/engine/engine.ts";
import { connect } from "../../runtime/connection/connect.ts";
import type { CommandContext } from "../command-context.ts";
import { firstReply, safeUrl } from "../connection/connect-timeout.ts";
import { openServer } from "../connection/open-server.ts";
import { connectionOf, type TlsFlags, withTlsFlags } from "../connection/tls-options.ts";
import { EXIT } from "../exit-codes.ts";
import { type Host, type Output, paint } from "../host.ts";
import { SILENT_LOGGER } from "../terminal/host-logger.ts";

interface ConformanceCommandOptions extends TlsFlags {
  readonly url: string;
  readonly queue?: string;
  readonly json?: boolean;
}

/** Creates the `echomq conformance` command. */
export function conformanceCommand(context: CommandContext): Command {
  return withTlsFlags(new Command("conformance"))
    .summary("run compatibility tests against a server")
    .description("Run the compatibility tests against a server and print each result.")
    .option("--url <url>", "server to test; memory: is the embedded engine", "memory:")
    .option("--queue <name>", "queue whose sub-queues are used and purged (default: a new name)")
    .option("--json", "print only the report, as JSON")
    .addHelpText("after", CONFORMANCE_HELP)
    .action(async (options: ConformanceCommandOptions) => {
      context.setExitCode(await conformance(options, context.host));
    });
}

const CONFORMANCE_HELP = `
Example:
  echomq conformance --url valkey://127.0.0.1:6379

Each test reports ok, FAIL with the reason, or SKIP with the missing server feature. The exit code is 1 if any fails.
The run clears the script cache (SCRIPT FLUSH) and kills its own connections, so avoid production servers.`;

async function conformance(options: ConformanceCommandOptions, host: Host): Promise<number> {
  const { url, queue, json } = options;
  const lease = connect(connectionOf(url, options));
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => lease.release());
  const lines: string[] = [];
  await firstReply(lease.engine.ready(), host, url);
  const isServer = lease.engine.kind === "valkey";
  const { EnginePort } = await import("#conformance/engine-port");
  const { runConformance } = await import("#conformance/runner");
  const port = new EnginePort({
    engine: lease.engine,
    ...(isServer ? { open: () => openAnother(url, options) } : {}),
  });
  const report = await runConformance(port, {
    print: (line) => (json === true ? void lines.push(line) : host.out.write(`${coloured(line, host.out)}\n`)),
    ...(queue === undefined ? {} : { queue }),
  });
  if (json === true) host.out.write(`${JSON.stringify({ url: safeUrl(url), ...report, lines })}\n`);
  return report.failed.length === 0 ? EXIT.ok : EXIT.failed;
}

/**
 * Opens a second engine with its own sockets, because {@link connect} would reuse the first. Logging is off because the
 * scenarios deliberately break its connection.
 */
async function openAnother(url: string, tls: TlsFlags): Promise<Engine> {
  const engine = openServer({ url, tls, isReadonly: false, wireVersion: undefined, logger: SILENT_LOGGER });
  await engine.ready();
  return engine;
}

const STYLES = { ok: "good", FAIL: "bad", SKIP: "note" } as const;

/** Colours a line's verdict if the output supports it. */
function coloured(line: string, out: Output): string {
  return line.replace(/^(CONF \S+ )(ok|FAIL|SKIP)\b/, (_, head: string, word: keyof typeof STYLES) => {
    return head + paint(out, STYLES[word], word);
  });
}
