/** `echomq steps`: shows what a job has done and what it waits for. */

import type { Command } from "commander";
import { assertIdOrJobId } from "../../features/command/id-lookup.ts";
import { readSteps } from "../../features/steps/read-steps.ts";
import type { CommandContext } from "../command-context.ts";
import {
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
  description: "Show a job's steps in the order in which they started, with their results or what they wait for.",
  example: "steps orders order-4711",
  memory: "blind",
  isReadonly: true,
};

/** Creates the `echomq steps` command. */
export function stepsCommand(context: CommandContext): Command {
  return serverCommand(STEPS)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .option("--full", "do not truncate long values, and show every stored failure")
    .action(async (queue: string, id: string, options: ServerOptions & { full?: boolean }) => {
      assertIdOrJobId(id);
      const { host } = context;
      const found = await withQueue({ context, spec: STEPS, options, queue }, async (core, engine) => {
        const job = await core.getJob(id);
        if (job === undefined) return undefined;
        const steps = await readSteps(engine, { id: job.id, queueName: queue }, (stored) => stored);
        return steps === "gone" ? undefined : { id: job.id, state: job.state, steps: steps.map(stepReport) };
      });
      context.setExitCode(found === undefined ? EXIT.failed : EXIT.ok);
      if (options.json === true) return writeJson(host, { queue, ...(found ?? { id, state: "absent" }) });
      if (found === undefined) return void host.error.write(`${printable(id)} ${GONE.text}\n`);
      const isFull = options.full === true;
      const lines = found.steps.length === 0 ? ["no stored steps"] : stepLines(found.steps, { isFull });
      host.out.write(`${paint(host.out, "strong", found.id)}  ${found.state}\n`);
      for (const line of lines) host.out.write(`  ${isFull ? line : cut(line, host.out.columns - 2)}\n`);
    });
}
