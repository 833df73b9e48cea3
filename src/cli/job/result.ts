/**
 * `echomq result`: prints a job's result. Library errors become outcomes, and all but `completed` exit with 1.
 */

import { RESULT_TIMEOUT_MS_DEFAULT } from "../../core/support/defaults.ts";
import { findReportedRun } from "../../features/history/job-reads.ts";
import { lossOf } from "../../features/payload/lost-parts.ts";
import { CONTEXT } from "../../features/queue/queue-context.ts";
import { isEchoMQError } from "../../protocol/errors.ts";
import { durationFlag } from "../argument/duration-option.ts";
import { CliError } from "../cli-error.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { type JobCall, type ServerOptions, withAccess, withQueue, writeJson } from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { type Host, paint } from "../host.ts";
import { printable } from "../terminal/printable.ts";
import { warnIfUnsearched } from "./read-report.ts";

/** The reported outcome of a job. */
export type ResultReport =
  | { readonly outcome: "completed"; readonly result?: unknown; readonly resultError?: string }
  | { readonly outcome: "dead"; readonly error: string; readonly cancelled?: unknown }
  /** `why` is only for the text. */
  | { readonly outcome: "unfinished"; readonly why?: string | undefined }
  | { readonly outcome: "gone" | "too-large" };

export const resultCommand = defineJobCommand<ServerOptions & { wait?: true; timeout?: number }>({
  name: "result",
  summary: "print a job's result",
  description: "Print a job's result as JSON. For an unfinished job, print its state, or use --wait to wait for it.",
  example: "result mail JOB0Nb1VTbfnu4 --wait --timeout 5m",
  isReadonly: false,
  decrypts: true,
  usesHistory: true,
  declare: (command) =>
    command
      .option("--wait", "wait for the job to finish")
      .addOption(durationFlag("--timeout", "how long to wait, such as 30s or 5m (default: 1m)")),
  async run(call) {
    const { options, queue, id } = call;
    if (options.timeout !== undefined && options.wait !== true) {
      throw new CliError("usage", "--timeout requires --wait");
    }
    const timeoutMs = options.wait === true ? (options.timeout ?? RESULT_TIMEOUT_MS_DEFAULT) : 0;
    const role = options.wait === true ? "waiting" : "reader";
    const report = await withQueue(withAccess(call, { role }), async (core, engine) => {
      // A job that is removed during the wait must not get the result of an earlier run.
      const isStored = (await core.jobs.getState(queue, await core[CONTEXT].idOf(id))) !== "absent";
      const current = await resultReport(core.result(id, { timeout: timeoutMs }));
      if (isStored || current.outcome !== "gone") return current;
      const latest = await resultReport(core.result(await findReportedRun({ engine, queue }, id), { timeout: 0 }));
      if (latest.outcome === "gone") await warnIfUnsearched(call, { engine, queue });
      return latest;
    });
    printResult(call, report);
  },
});

/** Waits for a job and converts failures to outcomes. */
export async function resultReport(result: Promise<unknown>): Promise<ResultReport> {
  try {
    const value = await result;
    const loss = lossOf(value);
    // An undefined result becomes JSON null.
    if (loss === undefined) return { outcome: "completed", result: value ?? null };
    return { outcome: "completed", resultError: loss.message };
  } catch (error) {
    if (!isEchoMQError(error)) throw error;
    switch (error.code) {
      case "job_failed":
        return { outcome: "dead", error: String(error.details["error"]), cancelled: error.details["cancelled"] };
      case "job_removed":
        return { outcome: "gone" };
      case "result_timeout":
        return { outcome: "unfinished", why: error.details["explanation"] as string | undefined };
      case "result_too_large":
        return { outcome: "too-large" };
      default:
        throw error;
    }
  }
}

const TEXTS = {
  gone: "was not found: it was removed, or its result was not retained",
  unfinished: "has not finished",
  "too-large": "is completed, but its result exceeded 1 MiB and was deleted with the job",
} as const;

/** Writes a report and sets the exit code. */
export function printResult(call: JobCall, report: ResultReport): void {
  const { host, options, queue, id } = call;
  if (options.json === true) writeJson(host, { queue, id, ...report, why: undefined });
  else writeReport(host, id, report);
  call.setExitCode(report.outcome === "completed" ? EXIT.ok : EXIT.failed);
}

/** Only the result goes to stdout, so it can be piped. */
function writeReport(host: Host, id: string, report: ResultReport): void {
  if (report.outcome === "completed") {
    if (report.resultError === undefined) host.out.write(`${printable(JSON.stringify(report.result))}\n`);
    else host.error.write(`${printable(id)} ${printable(report.resultError)}\n`);
    return;
  }
  const why = report.outcome === "unfinished" && report.why !== undefined ? `. ${report.why}` : "";
  const cause = report.outcome === "dead" && report.cancelled === true ? "was cancelled: " : "";
  const text = report.outcome === "dead" ? cause + report.error : TEXTS[report.outcome] + why;
  host.error.write(`${paint(host.error, "bad", report.outcome)}  ${printable(id)} ${printable(text)}\n`);
}
