/** `echomq steps`: shows what a job has done and what it waits for, or how many workflows are at each step. */

import type { Command } from "commander";
import { assertIdOrJobId } from "../../features/command/id-lookup.ts";
import { SEARCH_BUDGET_MAX } from "../../features/search/search-jobs.ts";
import { countByStep } from "../../features/search/step-counts.ts";
import { readSteps } from "../../features/steps/operator/read-steps.ts";
import type { CommandContext } from "../command-context.ts";
import {
  type QueueCall,
  type ServerCommandSpec,
  type ServerOptions,
  serverCommand,
  withQueue,
  writeJson,
} from "../connection/server-command.ts";
import { EXIT } from "../exit-codes.ts";
import { paint } from "../host.ts";
import { cut, printable } from "../terminal/printable.ts";
import { GONE } from "./outcome.ts";
import { stepLines, stepReport } from "./step-report.ts";

const STEPS: ServerCommandSpec = {
  name: "steps",
  summary: "show a job's steps",
  description:
    "Show a job's steps in the order in which they started, with their results or what they wait for. " +
    "Without an ID, count the queue's unfinished workflows by step.",
  example: "steps orders order-4711",
  memory: "blind",
  isReadonly: true,
};

/** Creates the `echomq steps` command. */
export function stepsCommand(context: CommandContext): Command {
  return serverCommand(STEPS)
    .argument("<queue>", "queue name")
    .argument("[id]", "job ID or custom jobId")
    .option("--full", "do not truncate long values, and show every stored failure")
    .action(async (queue: string, id: string | undefined, options: ServerOptions & { full?: boolean }) => {
      if (id === undefined) return await printCounts({ context, spec: STEPS, options, queue });
      assertIdOrJobId(id);
      const { host } = context;
      const found = await withQueue({ context, spec: STEPS, options, queue }, async (core, engine) => {
        const job = await core.getJob(id);
        if (job === undefined) return undefined;
        const steps = await readSteps(engine, { id: job.id, queueName: queue }, (stored) => stored);
        if (steps === "gone") return undefined;
        return {
          id: job.id,
          state: job.state,
          cleanUp: job.cleanUp,
          blocked: job.blocked,
          steps: steps.map(stepReport),
        };
      });
      context.setExitCode(found === undefined ? EXIT.failed : EXIT.ok);
      if (options.json === true) return writeJson(host, { queue, ...(found ?? { id, state: "absent" }) });
      if (found === undefined) return void host.error.write(`${printable(id)} ${GONE.text}\n`);
      const isFull = options.full === true;
      const lines = found.steps.length === 0 ? ["no stored steps"] : stepLines(found.steps, { isFull });
      const tone = found.cleanUp === "failed" ? "bad" : "note";
      const cleanUp = found.cleanUp === undefined ? "" : `  ${paint(host.out, tone, `clean-up ${found.cleanUp}`)}`;
      host.out.write(`${paint(host.out, "strong", found.id)}  ${found.state}${cleanUp}\n`);
      if (found.blocked !== undefined)
        host.out.write(`${paint(host.out, "bad", "blocked")}  ${printable(found.blocked.message)}\n`);
      for (const line of lines) host.out.write(`  ${isFull ? line : cut(line, host.out.columns - 2)}\n`);
    });
}

async function printCounts(call: QueueCall): Promise<void> {
  const { host } = call.context;
  const report = await withQueue(call, (core, engine) => countByStep(engine, core, SEARCH_BUDGET_MAX));
  if (call.options.json === true) return writeJson(host, { queue: call.queue, ...report });
  const width = String(report.counts[0]?.count).length;
  const lines = report.counts.map(({ count, name, step, kind }) =>
    printable(`${String(count).padStart(width)}  ${name}  ${step}  (${kind})`),
  );
  if (lines.length === 0) lines.push("no unfinished workflows found");
  if (report.isPartial) lines.push(`only the first ${SEARCH_BUDGET_MAX} jobs or fewer were examined`);
  host.out.write(`${lines.join("\n")}\n`);
}
