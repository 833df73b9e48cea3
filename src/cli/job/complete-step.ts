/** `echomq complete-step` and `complete-undo`: record that an operator has done the work that blocks a workflow. */

import { jobPauseWarnings } from "../../features/queue/change-warnings.ts";
import { encodingOption } from "../argument/encoding-option.ts";
import { defineJobCommand } from "../connection/define-command.ts";
import { definitionsOption } from "../input/definition-module.ts";
import { readJsonArgument } from "../input/json-document.ts";
import { reportOutcome } from "./outcome.ts";

const PAUSE_FIRST = "Pause the queue before you do the work by hand, or an automatic retry may do it too.";

const meanings = { ok: { isGood: true, text: "goes on without calling that function again" } };
const warnings = { on: "ok", read: jobPauseWarnings } as const;

export const completeStepCommand = defineJobCommand({
  name: "complete-step",
  summary: "finish a blocked step by hand",
  description:
    `${PAUSE_FIRST} This finishes the step.run that blocks a workflow, as if it had returned the result. ` +
    "A queue with a codec needs --definitions. For a step.wait, it discards the message that the wait cannot decode.",
  example: `complete-step orders order-4711 ship '{"parcel":"P7"}'`,
  isReadonly: false,
  declare: (command) =>
    command
      .argument("<step>", "step name")
      .argument("[result]", "JSON result, or - for stdin (default: none)")
      .addOption(encodingOption("stdin"))
      .addOption(definitionsOption()),
  async run(call, step: string, text: string | undefined) {
    const result = await readJsonArgument(text, "the result", call);
    await reportOutcome<"ok">(call, {
      change: (core) => core.completeStep(call.id, step, result).then(() => "ok"),
      meanings,
      warnings,
    });
  },
});

export const completeUndoCommand = defineJobCommand({
  name: "complete-undo",
  summary: "finish a blocked or failed undo by hand",
  description: `${PAUSE_FIRST} This finishes an undo that blocks a workflow or has failed its clean-up, as if it had returned.`,
  example: "complete-undo orders order-4711 charge",
  isReadonly: false,
  declare: (command) => command.argument("<step>", "step name"),
  async run(call, step: string) {
    await reportOutcome<"ok">(call, {
      change: (core) => core.completeUndo(call.id, step).then(() => "ok"),
      meanings,
      warnings,
    });
  },
});
