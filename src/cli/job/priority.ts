/**
 * `echomq priority`: changes a waiting job's priority.
 */

import type { Command } from "commander";
import { PRIORITY_MAX } from "../../core/support/defaults.ts";
import { wholeNumber } from "../argument/whole-number.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const PRIORITY: ServerCommandSpec = {
  name: "priority",
  summary: "change a waiting job's priority",
  description:
    "Change the priority of a pending or scheduled job. For a scheduled job, it applies once the job is due.",
  example: "priority mail JOB0Nb1VTbfnu4 0",
  memory: "blind",
  isReadonly: false,
};

/** Creates the `echomq priority` command. */
export function priorityCommand(context: CommandContext): Command {
  return serverCommand(PRIORITY)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .argument("<priority>", `0 to ${PRIORITY_MAX}; 0 runs first`, wholeNumber({ min: 0, max: PRIORITY_MAX }))
    .action(async (queue: string, id: string, priority: number, options: ServerOptions) => {
      await reportOutcome(
        { context, spec: PRIORITY, options, queue },
        {
          id,
          change: (core) => core.changePriority(id, priority),
          meanings: {
            ok: { isGood: true, text: `now has priority ${priority}` },
            gone: GONE,
            not_waiting: { isGood: false, text: "is neither pending nor scheduled, so nothing was changed" },
          },
        },
      );
    });
}
