/** `echomq logs`: the log lines of a job, oldest first. */

import type { LogEntry } from "../../features/job/log-entries.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { type ServerOptions, writeJson } from "../connection/server-command.ts";
import { printable } from "../terminal/printable.ts";
import { reportNotStored } from "./outcome.ts";
import { readReport } from "./read-report.ts";

export const logsCommand = defineJobCommand<ServerOptions & { readonly timestamps?: boolean }>({
  name: "logs",
  summary: "print a job's logs",
  description: "Print a job's log lines, oldest first.",
  example: "logs mail JOB0Nb1VTbfnu4",
  isReadonly: true,
  decrypts: true,
  usesHistory: true,
  declare: (command) => command.option("--timestamps", "show each line's time and attempt number"),
  async run(call) {
    const { host, options, queue, id } = call;
    const found = await readReport(call, async ({ core, id: own }) => {
      const read = await core.getLogEntries(own);
      return read === "gone" ? undefined : read;
    });
    const entries = found ?? [];
    const lines = entries.map(({ line }) => line);
    const stamped = options.timestamps === true ? { entries } : undefined;
    if (found === undefined) return reportNotStored(call, { queue, id, outcome: "gone", lines, ...stamped });
    if (options.json === true) writeJson(host, { queue, id, outcome: "ok", lines, ...stamped });
    // Escape embedded newlines to keep one entry per line.
    else for (const line of stamped?.entries.map(stampedLine) ?? lines) host.out.write(`${printable(line)}\n`);
  },
});

function stampedLine({ line, at, attempt }: LogEntry): string {
  return at === undefined ? line : `${new Date(at).toJSON()}  attempt ${attempt}  ${line}`;
}
