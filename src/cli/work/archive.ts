/** `echomq archive`: writes the history of queues that no Node.js worker archives, such as those run by Python. */

import { Archiver } from "../../api/archiver.ts";
import type { QueuePlace } from "../../features/command/queue-keys.ts";
import { hasHistory } from "../../features/history/history-link.ts";
import { SnapshotCommands } from "../../features/history/snapshot-commands.ts";
import { historyUrl } from "../argument/history-option.ts";
import { CliError } from "../cli-error.ts";
import { defineServerCommand } from "../connection/define-command.ts";
import { firstContact, openCallEngine, type ServerOptions, writeOutput } from "../connection/server-command.ts";
import { definitionsOption, loadDefinitions, queueIn } from "../input/definition-module.ts";
import { hostLogger } from "../terminal/host-logger.ts";
import { untilSignal } from "../terminal/interrupt-watch.ts";
import { printable } from "../terminal/printable.ts";

export const archiveCommand = defineServerCommand<ServerOptions & { readonly once?: boolean }>({
  name: "archive",
  summary: "move endings to the history database",
  description:
    "Move the endings of these queues to the history database, and expire old rows, until SIGTERM or Ctrl-C. " +
    "Node.js workers do that too. With --definitions, it turns history on as they declare it. " +
    "Otherwise it works by the policy that the server has.",
  example: "archive billing --history sqlite:history.db",
  storesJobs: true,
  isReadonly: false,
  usesHistory: true,
  role: "application",
  declare: (command) =>
    command
      .argument("<queues...>", "queue names")
      .addOption(definitionsOption())
      .option("--once", "save the endings that wait now and exit, with 1 if that fails"),
  async run(call, names: string[]) {
    const { host, options } = call;
    const history = historyUrl(call);
    if (history === undefined)
      throw new CliError("usage", "the database is required: set ECHOMQ_HISTORY or pass --history");
    const definitions = await loadDefinitions(options, call);
    const queues = [...new Set(names)];
    const sources = queues.map((name) => queueIn(definitions, name));
    const logger = hostLogger(host);
    await using cleanUp = new AsyncDisposableStack();
    const engine = cleanUp.adopt(openCallEngine({ ...call, logger }), (opened) => opened.close());
    await firstContact(engine);
    if (definitions === undefined) for (const queue of queues) await assertHasHistory({ engine, queue });
    const archivers = sources.map((source) =>
      cleanUp.use(new Archiver(source, { connection: engine, history, logger })),
    );
    await Promise.all(archivers.map((archiver) => archiver.waitUntilReady()));
    if (options.once === true) await Promise.all(archivers.map((archiver) => archiver.flush()));
    writeOutput(call, { queues }, `${options.once ? "archived" : "archiving"} ${printable(queues.join(", "))}\n`);
    if (options.once === true) return;
    // An idle archiver does not keep a process alive.
    cleanUp.defer(host.every(60_000, () => {}));
    await untilSignal(call);
  },
});

/** Otherwise a misspelt or undeclared queue would seem to be archived. */
async function assertHasHistory({ engine, queue }: QueuePlace): Promise<void> {
  if (hasHistory(await new SnapshotCommands(engine, queue).status())) return;
  throw new CliError("failed", `the queue ${printable(queue)} has no history: declare it, and pass --definitions`);
}
