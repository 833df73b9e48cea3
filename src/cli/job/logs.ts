/** `echomq logs`: the log lines of a job, oldest first. */

import type { Command } from "commander";
import { findLatestRun } from "../../features/command/history-lookup.ts";
import { assertIdOrJobId } from "../../features/command/id-lookup.ts";
import type { LogEntry } from "../../features/job/log-entries.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { printable } from "../terminal/printable.ts";
import { notStoredText } from "./outcome.ts";

const LOGS: ServerCommandSpec = {
  name: "logs",
  summary: "print a job's logs",
  description: "Print a job's log lines, oldest first.",
  example: "logs mail JOB0Nb1VTbfnu4",
  memory: "blind",
  isReadonly: true,
  decrypts: true,
};

/** Creates the `echomq logs` command. */
export function logsCommand(context: CommandContext): Command {
  return serverCommand(LOGS)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .option("--timestamps", "show each line's time and attempt number")
    .action(async (queue: string, id: string, options: ServerOptions & { readonly timestamps?: boolean }) => {
      assertIdOrJobId(id);
      const { host } = context;
      const found = await withQueue({ context, spec: LOGS, options, queue }, async (core, engine) =>
        core.getLogEntries(await findLatestRun(engine, queue, id)),
      );
      const isGone = found === "gone";
      const entries = isGone ? [] : found;
      const lines = entries.map(({ line }) => line);
      const stamped = options.timestamps === true ? { entries } : undefined;
      if (options.json === true) writeJson(host, { queue, id, outcome: isGone ? "gone" : "ok", lines, ...stamped });
      else if (isGone) host.error.write(notStoredText(id));
      // Escape embedded newlines to keep one entry per line.
      else for (const line of stamped?.entries.map(stampedLine) ?? lines) host.out.write(`${printable(line)}\n`);
      context.setExitCode(isGone ? EXIT.failed : EXIT.ok);
    });
}

function stampedLine({ line, at, attempt }: LogEntry): string {
  return at === undefined ? line : `${new Date(at).toJSON()}  attempt ${attempt}  ${line}`;
}
