/**
 * `echomq retry`: requeues dead jobs and resets their retry counts, in interruptible batches.
 */

import type { Command } from "commander";
import { CliError } from "../cli-error.ts";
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
import { jobCount } from "../terminal/printable.ts";
import { inSlices } from "../terminal/sliced-work.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const RETRY: ServerCommandSpec = {
  name: "retry",
  summary: "retry dead jobs",
  description: "Requeue one dead job, or all of them, and reset their retry counts.",
  example: "retry mail --all",
  memory: "blind",
  isReadonly: false,
};

interface RetryOptions extends ServerOptions {
  readonly all?: boolean;
}

/** Creates the `echomq retry` command. */
export function retryCommand(context: CommandContext): Command {
  return serverCommand(RETRY)
    .argument("<queue>", "queue name")
    .argument("[id]", "job ID or custom jobId")
    .option("--all", "retry all dead jobs in batches; Ctrl-C stops after the current batch")
    .action(async (queue: string, id: string | undefined, options: RetryOptions) => {
      const call = { context, spec: RETRY, options, queue };
      if (id === undefined && options.all === true) return await retryAll(call);
      if (id === undefined) throw new CliError("usage", "specify the ID of a dead job, or --all");
      if (options.all === true) throw new CliError("usage", "specify an ID or --all, not both");
      await reportOutcome(call, {
        id,
        act: (core) => core.retry(id),
        meanings: {
          ok: { isGood: true, text: "was requeued" },
          gone: GONE,
          child_missing: { isGood: false, text: "requires a child job that is gone, so nothing was changed" },
          not_dead: { isGood: false, text: "is not dead, so nothing was changed" },
        },
      });
    });
}

async function retryAll(call: QueueCall): Promise<void> {
  const { context, options, queue } = call;
  const { host } = context;
  const { done, isInterrupted } = await withQueue(call, async (core) => {
    const { dead } = await core.getJobCounts("dead");
    return await inSlices(call, { total: dead, work: (onProgress) => core.retryDead({ onProgress }) });
  });
  if (options.json === true) writeJson(host, { queue, retried: done, isInterrupted });
  else if (isInterrupted) host.out.write(`interrupted: ${jobCount(done, "dead")} requeued\n`);
  else host.out.write(`${paint(host.out, "good", "ok")}  ${jobCount(done, "dead")} requeued\n`);
  context.setExitCode(isInterrupted ? EXIT.interrupted : EXIT.ok);
}
