/**
 * `echomq remove`: deletes a job in any state.
 */

import type { Command } from "commander";
import { findId } from "../../features/command/id-lookup.ts";
import { readFields } from "../../features/command/job-place.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const REMOVE: ServerCommandSpec = {
  name: "remove",
  summary: "remove a job",
  description:
    "Remove a job in any state, with its logs. If the job is running, its handler's signal is aborted. " +
    "A workflow's undos will not run: use echomq cancel to let it clean up.",
  example: "remove mail JOB0Nb1VTbfnu4",
  memory: "blind",
  isReadonly: false,
};

const UNDOS_LOST = "The job's remaining undos will not run. To let a workflow clean up, use echomq cancel instead.\n";

/** Creates the `echomq remove` command. */
export function removeCommand(context: CommandContext): Command {
  return serverCommand(REMOVE)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .option("--force", "remove a locked job as well")
    .action(async (queue: string, id: string, options: ServerOptions & { force?: boolean }) => {
      await reportOutcome(
        { context, spec: REMOVE, options, queue },
        {
          id,
          change: async (core, engine) => {
            const own = await findId(core.jobs, queue, id);
            const [state, cleanUp = "done"] = await readFields(
              engine,
              { id: own, queueName: queue },
              "state",
              "clean_up",
            );
            let outcome = await core.remove(id);
            if (outcome === "locked" && options.force === true)
              outcome = await core.jobs.removeJob(queue, own, "", { force: true });
            if (outcome === "ok" && state !== "completed" && cleanUp !== "done") context.host.error.write(UNDOS_LOST);
            return outcome;
          },
          meanings: {
            ok: { isGood: true, text: "was removed" },
            gone: GONE,
            locked: { isGood: false, text: "is locked; use --force to remove it" },
          },
        },
      );
    });
}
