/**
 * `echomq delay`: reschedules a scheduled job.
 */

import type { Command } from "commander";
import { durationText } from "../../core/support/duration-text.ts";
import { durationOption } from "../argument/duration-option.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { GONE, reportOutcome } from "./outcome.ts";

const DELAY: ServerCommandSpec = {
  name: "delay",
  summary: "change when a scheduled job runs",
  description: "Reschedule a scheduled job to run after this delay. Use promote to run it now.",
  example: "delay mail JOB0Nb1VTbfnu4 5m",
  memory: "blind",
  isReadonly: false,
};

/** Creates the `echomq delay` command. */
export function delayCommand(context: CommandContext): Command {
  return serverCommand(DELAY)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .argument("<duration>", "how long from now, such as 30s or 5m", durationOption("the duration"))
    .action(async (queue: string, id: string, delayMs: number, options: ServerOptions) => {
      await reportOutcome(
        { context, spec: DELAY, options, queue },
        {
          id,
          change: (core) => core.changeDelay(id, delayMs),
          meanings: {
            ok: { isGood: true, text: `is due in ${durationText(delayMs)}` },
            gone: GONE,
            not_scheduled: { isGood: false, text: "is not scheduled, so nothing was changed" },
          },
        },
      );
    });
}
