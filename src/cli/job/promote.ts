/** `echomq promote`: makes a scheduled job ready to run now. */

import type { Command } from "commander";
import { promoteWarnings } from "../../features/queue/change-warnings.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const PROMOTE: ServerCommandSpec = {
  name: "promote",
  summary: "run a scheduled job now, or end its sleep",
  description:
    "Make a scheduled job ready to run now. For a job with steps, end its sleeps and backoffs, but not its waits.",
  example: "promote mail JOB0Nb1VTbfnu4",
  memory: "blind",
  isReadonly: false,
};

/** Creates the `echomq promote` command. */
export function promoteCommand(context: CommandContext): Command {
  return serverCommand(PROMOTE)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .action(async (queue: string, id: string, options: ServerOptions) => {
      await reportOutcome(
        { context, spec: PROMOTE, options, queue },
        {
          id,
          // This is the same for a blocked job, but warns if its tries had stopped.
          change: async (core) => ((await core.promoteJobs({ id, blocked: true })) > 0 ? "ok" : await core.promote(id)),
          warnings: { on: "ok", read: promoteWarnings },
          meanings: {
            ok: { isGood: true, text: "is now pending" },
            gone: GONE,
            not_scheduled: { isGood: false, text: "is not scheduled, so nothing was changed" },
          },
        },
      );
    });
}
