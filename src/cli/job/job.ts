/**
 * `echomq job`: shows a job's details.
 */

import { Jobs } from "../../features/command/job-commands.ts";
import { readStoredJob } from "../../features/job/job.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { type ServerOptions, writeJson } from "../connection/server-command.ts";
import { paint } from "../host.ts";
import { shellWord } from "../terminal/printable.ts";
import { withActivity } from "./job-activity.ts";
import { jobPage, jobReport } from "./job-report.ts";
import { reportNotStored } from "./outcome.ts";
import { readReport } from "./read-report.ts";

export const jobCommand = defineJobCommand<ServerOptions & { full?: boolean }>({
  name: "job",
  summary: "show a job's details",
  description: "Show a job's state, data and history. Long values are truncated.",
  example: "job mail JOB0Nb1VTbfnu4",
  isReadonly: true,
  decrypts: true,
  usesHistory: true,
  declare: (command) => command.option("--full", "do not truncate long values"),
  async run(call) {
    const { host, options, queue, id } = call;
    const report = await readReport(call, async ({ core, view, id: own }) => {
      const job = await readStoredJob(core[CONTEXT], view, own);
      if (job === undefined) return undefined;
      // Also read the raw hash, for fields that the library does not expose.
      const jobs = new Jobs(view);
      const [row, state] = await Promise.all([jobs.getRow(queue, own), jobs.getState(queue, own)]);
      return (await withActivity(view, queue, [jobReport(job, state, row)]))[0];
    });
    if (report === undefined) return reportNotStored(call, { queue, id, state: "absent" });
    if (options.json === true) return writeJson(host, { queue, ...report });
    host.out.write(jobPage(report, host.out, { isFull: options.full === true }));
    const hint = `all steps: echomq steps ${shellWord(queue)} ${shellWord(report.id)}`;
    if (report.isWorkflow) host.out.write(`${paint(host.out, "faint", hint)}\n`);
  },
});
