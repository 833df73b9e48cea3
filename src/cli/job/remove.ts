/**
 * `echomq remove`: deletes a job in any state.
 */

import type { Command } from "commander";
import { findId } from "../../features/command/id-lookup.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { withLossFlags } from "../terminal/lost-work.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const REMOVE: ServerCommandSpec = {
  name: "remove",
  summary: "remove a job",
  description:
    "Remove a job in any state, with its logs. If the job is running, its handler's signal is aborted. " +
    "A workflow with a failed clean-up or pending undos is refused: use echomq cancel to let it clean up.",
  example: "remove mail JOB0Nb1VTbfnu4",
  memory: "blind",
  isReadonly: false,
};

/** Creates the `echomq remove` command. */
export function removeCommand(context: CommandContext): Command {
  return serverCommand(REMOVE)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .option("--force", "also remove a locked job, or a workflow whose undos then never run")
    .action(async (queue: string, id: string, options: ServerOptions & { force?: boolean }) => {
      await reportOutcome(
        { context, spec: REMOVE, options, queue },
        {
          id,
          change: async (core) => {
            const outcome = await core.remove(id, { force: options.force }).catch(withLossFlags);
            if (outcome !== "locked" || options.force !== true) return outcome;
            return await core.jobs.removeJob(queue, await findId(core.jobs, queue, id), "", { force: true });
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
