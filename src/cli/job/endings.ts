/** `echomq endings`: lists what history has of a job, or of all runs of a `jobId`. */

import { ENDINGS_MAX, type Ending, type EndingsOptions } from "../../features/history/history-endings.ts";
import { errorLine } from "../../features/job/error-line.ts";
import { shownJson } from "../../features/search/payload-match.ts";
import { countOption, wholeNumber } from "../argument/whole-number.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { type ServerOptions, withQueue, writeOutput } from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { printable } from "../terminal/printable.ts";
import { jobReport } from "./job-report.ts";

export const endingsCommand = defineJobCommand<ServerOptions & EndingsOptions>({
  name: "endings",
  summary: "list a job's endings in history",
  description:
    "List the newest endings of a job, or of all runs of a jobId, oldest first. " +
    "With --json, each has the job, its steps and its logs as they were then.",
  example: "endings billing invoice-123",
  isReadonly: true,
  decrypts: true,
  usesHistory: true,
  declare: (command) =>
    command
      .addOption(countOption("--limit <n>", `endings to list (default: ${ENDINGS_MAX})`, ENDINGS_MAX))
      .option(
        "--before <sequence>",
        "list only the endings before this one, whose number starts its line",
        wholeNumber({ min: 1, max: Number.MAX_SAFE_INTEGER }),
      ),
  async run(call) {
    const { queue, id, options } = call;
    const found = await withQueue(call, (core) =>
      core.getEndings(id, { limit: options.limit, before: options.before }),
    );
    const endings = found.map(({ job, steps, ...rest }) => ({
      ...rest,
      job: jobReport(job, job.state),
      steps: JSON.parse(shownJson(steps)) as unknown,
    }));
    const lines = found.length === 0 ? [`history has no ending of ${id}`] : found.map(lineOf);
    writeOutput(call, { queue, id, endings }, `${lines.map(printable).join("\n")}\n`);
    call.setExitCode(found.length === 0 ? EXIT.failed : EXIT.ok);
  },
});

function lineOf({ sequence, finishedAt, ending, job }: Ending): string {
  const error = job.state === "dead" && job.lastError !== undefined ? [errorLine(job.lastError)] : [];
  return [sequence, new Date(finishedAt).toJSON(), job.id, job.name, ending, ...error].join("  ");
}
