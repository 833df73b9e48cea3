/** `echomq complete-step` and `complete-undo`: record that an operator has done the work that blocks a workflow. */

import type { Command } from "commander";
import { jobPauseWarnings } from "../../features/queue/change-warnings.ts";
import { type EncodingFlag, encodingOption } from "../argument/encoding-option.ts";
import type { CommandContext } from "../command-context.ts";
import { type ServerCommandSpec, type ServerOptions, serverCommand } from "../connection/server-command.ts";
import { type DefinitionsFlag, definitionsOption, loadDefinitions, queueIn } from "../input/definition-module.ts";
import { readJsonArgument } from "../input/json-document.ts";
import { reportOutcome } from "./outcome.ts";

const PAUSE_FIRST = "Pause the queue before you do the work by hand, or an automatic retry may do it too.";

const STEP: ServerCommandSpec = {
  name: "complete-step",
  summary: "finish a blocked step by hand",
  description:
    `${PAUSE_FIRST} This finishes the step.run that blocks a workflow, as if it had returned the result. ` +
    "A queue with a codec needs --definitions.",
  example: `complete-step orders order-4711 ship '{"parcel":"P7"}'`,
  memory: "blind",
  isReadonly: false,
};

const UNDO: ServerCommandSpec = {
  ...STEP,
  name: "complete-undo",
  summary: "finish a blocked undo by hand",
  description: `${PAUSE_FIRST} This finishes the undo that blocks a workflow, as if it had returned.`,
  example: "complete-undo orders order-4711 charge",
};

const meanings = { ok: { isGood: true, text: "goes on without calling that function again" } };
const warnings = { on: "ok", read: jobPauseWarnings } as const;

type Target = [queue: string, id: string, step: string];
type StepOptions = ServerOptions & DefinitionsFlag & EncodingFlag;

/** Creates the `echomq complete-step` command. */
export function completeStepCommand(context: CommandContext): Command {
  return commandOf(STEP)
    .argument("[result]", "JSON result, or - for stdin (default: none)")
    .addOption(encodingOption("stdin"))
    .addOption(definitionsOption())
    .action(async (...[queue, id, step, text, options]: [...Target, string | undefined, StepOptions]) => {
      const input = { host: context.host, encoding: options.encoding };
      const result = text === undefined ? undefined : await readJsonArgument(text, "the result", input);
      const source = queueIn(await loadDefinitions(options, context), queue);
      await reportOutcome<"ok">(
        { context, spec: STEP, options, queue, source },
        { id, change: (core) => core.completeStep(id, step, result).then(() => "ok"), meanings, warnings },
      );
    });
}

/** Creates the `echomq complete-undo` command. */
export function completeUndoCommand(context: CommandContext): Command {
  return commandOf(UNDO).action((...[queue, id, step, options]: [...Target, ServerOptions]) =>
    reportOutcome<"ok">(
      { context, spec: UNDO, options, queue },
      { id, change: (core) => core.completeUndo(id, step).then(() => "ok"), meanings, warnings },
    ),
  );
}

function commandOf(spec: ServerCommandSpec): Command {
  return serverCommand(spec)
    .argument("<queue>", "queue name")
    .argument("<id>", "job ID or custom jobId")
    .argument("<step>", "step name");
}
